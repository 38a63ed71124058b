// Keeps OpenSSL usable until the process has ended.
#pragma once

#include <openssl/crypto.h>

namespace warden {

// By default, OpenSSL frees its tables at exit, while threads of libgrpc may still be closing TLS
// connections. Call this function before any other use of OpenSSL.
inline void KeepOpenSslAtExit() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

}  // namespace warden
