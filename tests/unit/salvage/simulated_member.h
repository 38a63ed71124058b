// A tiny model of an etcd member that writes a WAL and databases.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "exporter/bbolt/writer.h"
#include "exporter/datadir/wal.h"
#include "exporter/salvage/output.h"

namespace warden::testing {

struct SimulatedMember {
  using Message = datadir::MessageWriter;
  using RecordType = datadir::RecordType;
  struct Key {
    std::uint64_t created = 0;
    std::uint64_t modified = 0;
    std::uint64_t version = 0;
  };

  explicit SimulatedMember(std::uint32_t seed) : random(seed) { PurgeWal(); }

  void PurgeWal() {
    wal.TakeBytes();
    wal.AddCrc();
    wal.Add(RecordType::kMetadata, Message().Varint(1, 1).Varint(2, 7));
  }

  void Log(const Message& request, bool commits = true) {
    wal.Add(RecordType::kEntry,
            Message().Varint(2, term).Varint(3, ++index).Bytes(4, request.bytes()));
    if (commits) wal.Add(RecordType::kState, Message().Varint(1, term).Varint(3, index));
  }

  void Store(const std::string& name, const std::string& value) {
    Key& key = keys[name];
    key.modified = ++revision;
    if (++key.version == 1) key.created = revision;
    Message record;
    record.Bytes(1, name).Varint(2, key.created).Varint(3, revision);
    buckets["key"][RevisionKey()] = record.Varint(4, key.version).Bytes(5, value).bytes();
  }

  void Put(const std::string& name, const std::string& value) {
    Log(Message().Bytes(4, Message().Bytes(1, name).Bytes(2, value).bytes()));
    Store(name, value);
  }

  void Delete(const std::string& name) {
    Log(Message().Bytes(5, Message().Bytes(1, name).bytes()));
    if (std::exchange(keys[name], {}).version == 0) return;
    ++revision;
    buckets["key"][RevisionKey() + "t"] = Message().Bytes(1, name).bytes();
  }

  void Update(const std::string& name, const std::string& value, std::uint64_t expected) {
    const Message compare = Message().Varint(2, 2).Bytes(3, name).Varint(6, expected);
    const Message put = Message().Bytes(2, Message().Bytes(1, name).Bytes(2, value).bytes());
    Log(Message().Bytes(6, Message().Bytes(1, compare.bytes()).Bytes(2, put.bytes()).bytes()));
    if (keys[name].modified == expected) Store(name, value);
  }

  // A transaction on a value, which salvage does not evaluate. It would have put or deleted the
  // key.
  void FailComparison(const std::string& name, bool deletes) {
    const Message compare = Message().Varint(2, 3).Bytes(3, name).Bytes(7, "never");
    const Message change = Message().Bytes(deletes ? 3 : 2, Message().Bytes(1, name).bytes());
    Log(Message().Bytes(6, Message().Bytes(1, compare.bytes()).Bytes(2, change.bytes()).bytes()));
  }

  // Compacts at the current revision, as etcd 3.4 does.
  void Compact() {
    Log(Message().Bytes(7, Message().Varint(1, revision).bytes()));
    buckets["meta"] = {{"scheduledCompactRev", RevisionKey()},
                       {"finishedCompactRev", RevisionKey()}};
    auto records = std::exchange(buckets["key"], {});
    for (const auto& [name, key] : keys) {
      buckets["key"].insert(
          records.extract(datadir::RevisionKey(static_cast<std::int64_t>(key.modified))));
    }
  }

  // Some of the writes change nothing.
  void Work(int writes) {
    for (int i = 0; i < writes; ++i) {
      const std::string name = fmt::format("/key/{}", random() % 8);
      const std::string value = fmt::format("value {}", random());
      const auto choice = random() % 4;
      if (choice == 0) Put(name, value);
      if (choice == 1) Delete(name);
      if (choice == 2) Update(name, value, keys[name].modified);
      if (choice == 3) Update(name, value, 0);
    }
  }

  void Save(const Files::Path& path) {
    buckets["meta"]["consistent_index"] = datadir::BigEndian64(index);
    buckets["meta"]["term"] = datadir::BigEndian64(term);
    const auto fill = [&](WritableFile& file) -> Status {
      bbolt::Writer writer(file, 4096);
      for (const std::string_view name : mvcc::RequiredBuckets()) {
        WARDEN_RETURN_IF_ERROR(writer.BeginBucket(name, 0));
        for (const auto& [key, value] : buckets[std::string(name)]) {
          WARDEN_RETURN_IF_ERROR(writer.Add(key, value));
        }
        WARDEN_RETURN_IF_ERROR(writer.EndBucket());
      }
      return writer.Finish().status();
    };
    std::filesystem::remove(path);
    const Status saved = salvage::WriteSnapshot(path, fill, {}).status();
    ASSERT_TRUE(saved.ok()) << saved.message();
  }

  std::string RevisionKey() const {
    return datadir::RevisionKey(static_cast<std::int64_t>(revision));
  }

  std::mt19937 random;
  datadir::WalWriter wal;
  std::uint64_t term = 2;
  std::uint64_t index = 0;
  std::uint64_t revision = 1;
  std::map<std::string, Key> keys;
  std::map<std::string, std::map<std::string, std::string>> buckets = {
      {"cluster", {{"clusterVersion", "3.8.0"}}}, {"members", {{"1", R"({"id":1})"}}}};
};

}  // namespace warden::testing
