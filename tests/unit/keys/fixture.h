// What the tests of `keys restore` share: a snapshot, and a living cluster that has lost keys.
#pragma once

#include <gtest/gtest.h>

#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/keys/comparison.h"
#include "tests/unit/keys/fake_edits.h"
#include "tests/unit/support/bolt_builder.h"
#include "tests/unit/support/memory_file.h"

namespace warden::keys {

struct OldKey {
  std::string key;
  std::string value = "old";
  std::int64_t lease = 0;
};

class KeysTest : public ::testing::Test {
 protected:
  // The snapshot has these keys, each written at a revision of its own from 2 on.
  void SetSnapshot(const std::vector<OldKey>& keys) {
    testing::BoltBuckets buckets = testing::EtcdBuckets();
    auto& records = buckets["key"].values;
    records.clear();
    std::int64_t revision = 1;
    for (const OldKey& each : keys) {
      ++revision;
      records[testing::RevisionKey(revision)] = testing::KeyValue({.key = each.key,
                                                                   .create_revision = revision,
                                                                   .mod_revision = revision,
                                                                   .version = 1,
                                                                   .value = each.value,
                                                                   .lease = each.lease});
    }
    file_ = std::make_unique<testing::MemoryFile>(testing::BoltFile(buckets).bytes());
    key_space_.emplace(*mvcc::KeySpace::Open(*file_, file_->size()));
    past_.emplace(*Past::At(*key_space_, std::numeric_limits<std::int64_t>::max(), {}));
  }

  Comparison CompareWith(const Selection& selection, bool with_changed = false) {
    Result<Comparison> comparison = Compare(*past_, selection, with_changed, context_);
    EXPECT_TRUE(comparison.ok()) << comparison.status().message();
    return comparison.ok() ? *std::move(comparison) : Comparison();
  }
  static std::vector<std::string> KeysOf(const std::vector<Difference>& differences) {
    std::vector<std::string> keys;
    for (const Difference& each : differences) keys.push_back(each.key);
    return keys;
  }

  const SystemClock clock_{};
  testing::FakeEdits edits_;
  std::unique_ptr<testing::MemoryFile> file_;
  std::optional<mvcc::KeySpace> key_space_;
  std::optional<Past> past_;
  const CompareContext context_{.env = {.clock = clock_}, .edits = edits_};
};

using Names = std::vector<std::string>;

}  // namespace warden::keys
