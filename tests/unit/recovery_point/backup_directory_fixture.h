// A fixture with a real backup directory, a destination, and the cluster's configuration.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "exporter/recovery_point/recovery_point.h"
#include "tests/unit/offsite/copies.h"
#include "tests/unit/support/recorded_progress.h"

namespace warden::recovery_point {

class BackupDirectoryFixture : public offsite::CopiesTest {
 protected:
  BackupDirectoryFixture() {
    cluster_.name = source_.cluster;
    cluster_.backup.emplace().directory = source_.directory;
    Configure(true);
  }

  void Configure(bool has_destination) {
    cluster_.backup->destinations.assign(has_destination ? 1 : 0, destination_);
  }
  Env Recovery() { return {posix_, clock_, log_, progress_}; }
  Files::Path PathOf(const backup::Manifest& backup) const {
    return source_.directory / backup.file;
  }
  void Truncate(const backup::Manifest& backup) const {
    std::filesystem::resize_file(PathOf(backup), 100);
  }

  config::ClusterConfig cluster_;
  testing::RecordedProgress progress_;
};

inline bool Contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace warden::recovery_point
