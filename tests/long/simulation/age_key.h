// The operator's key for the copies. It is a real one, so only `age` decides what it opens.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/offsite/age.h"
#include "tests/unit/support/process.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::simulation {

class AgeKey {
 public:
  AgeKey() { EXPECT_EQ(testing::Run({"age-keygen", "-o", identity_}).exit_code, 0); }

  std::string recipient() const {
    return std::string(Trim(testing::Run({"age-keygen", "-y", identity_}).output));
  }

  // nullopt: the file is damaged, or was encrypted for another key.
  std::optional<std::string> Decrypt(std::string_view file) const {
    std::string plain;
    const auto read = [&]() -> Result<std::span<const std::byte>> {
      return std::as_bytes(std::span(std::exchange(file, {})));
    };
    const auto write = [&](std::span<const std::byte> bytes) {
      plain += AsText(bytes);
      return Status();
    };
    const Status done = offsite::DecryptWithAge(identity_, read, write, {.at = SteadyTime::max()});
    return done.ok() ? std::optional(std::move(plain)) : std::nullopt;
  }

 private:
  const testing::TempDir directory_;
  const std::string identity_ = directory_ / "identity";
};

}  // namespace warden::simulation
