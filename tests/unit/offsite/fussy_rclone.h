// An rclone that fails to read one file, first in PATH while the object exists.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <optional>
#include <string>

#include "exporter/base/environment.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::offsite {

class FussyRclone {
 public:
  // `file` is a part of the path that cannot be read; `error` is what rclone prints then. Every
  // download of a batch fails, too.
  FussyRclone(const std::string& file, const std::string& error) {
    const auto real = FindProgram("rclone");
    EXPECT_TRUE(real.has_value());
    const std::filesystem::path program = dir_.Write(
        "rclone", "#!/bin/sh\ncase \"$*\" in copy*--no-traverse*|\"cat \"*'" + file +
                      "'*) echo '2026/11/23 10:15:00 ERROR : " + error +
                      "' >&2; exit 1;; esac\nexec '" + real.value_or("").string() + "' \"$@\"\n");
    std::filesystem::permissions(program, std::filesystem::perms::owner_all);
    before_ = ReplaceVariable("PATH", dir_.path().string() + ":/usr/local/bin:/usr/bin:/bin");
  }
  ~FussyRclone() { ReplaceVariable("PATH", before_); }
  FussyRclone(const FussyRclone&) = delete;
  FussyRclone& operator=(const FussyRclone&) = delete;

 private:
  const testing::TempDir dir_;
  std::optional<std::string> before_;  // PATH
};

}  // namespace warden::offsite
