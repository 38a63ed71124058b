// Decrypts with AES. Both functions return nullopt if the key or the bytes are wrong.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warden {

bool IsAesKey(std::string_view key);

// `sealed` is 16 bytes of IV and the ciphertext, with the padding of PKCS#7.
std::optional<std::string> DecryptAesCbc(std::string_view key, std::string_view sealed);
// `sealed` is 12 bytes of nonce, the ciphertext, and 16 bytes of tag.
std::optional<std::string> DecryptAesGcm(std::string_view key, std::string_view sealed,
                                         std::string_view additional_data);

}  // namespace warden
