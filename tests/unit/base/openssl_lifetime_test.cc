#include "exporter/base/openssl_lifetime.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "exporter/base/sha256.h"

namespace warden {
namespace {

// Aborts if OpenSSL has freed its tables.
void ComputeDigest() {
  static_cast<void>(Sha256().Digest());
}

[[noreturn]] void UseOpenSslAtExit() {
  // The function that is registered first runs last.
  if (std::atexit(ComputeDigest) != 0) std::abort();
  KeepOpenSslAtExit();
  ComputeDigest();
  std::exit(0);  // NOLINT(concurrency-mt-unsafe): the process has one thread
}

TEST(OpenSslDeathTest, WorksDuringTheExit) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");  // a new process, which has not used OpenSSL yet
  EXPECT_EXIT(UseOpenSslAtExit(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace warden
