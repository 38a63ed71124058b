// The receipt of a restore of keys, from which the restore can be taken back. It is written while
// the restore runs: a key is in it, durably, before the cluster changes.
//
// The file has one JSON object on each line:
//
//   {"schema": 1, "command": "keys restore", "cluster_id": "…", "backup": "…", "started": "…"}
//   {"key": "/a", "bytes": 3, "crc32c": 1, "after": 41}              a missing key is to be written
//   {"key": "/b", …, "old": {"value": "…", "lease": "…", "version": 3}}    a value is to be
//   replaced
//   {"written": 0, "revision": 42}                                   the first key was written
//   {"left": 1}                                                      the second key was left alone
//   {"ended": "…"}
//
// The line of a readable object of Kubernetes also has "object": {"uid": "…", "content_crc32c": 1}.
// Keys and values that are not UTF-8 are {"hex": "…"}. The last field of each line is "sum": the
// CRC-32C of the lines up to here, without their sums.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/record.h"
#include "exporter/etcd/edits.h"

namespace warden::keys {

struct ReceiptHead {
  std::uint64_t cluster_id = 0;
  std::string backup;  // the file, or the id
  WallTime started{};
  void ListFields(RecordFields& fields);
  friend bool operator==(const ReceiptHead&, const ReceiptHead&) = default;
};

struct OldValue {
  std::string value;
  std::int64_t lease = 0;
  std::int64_t version = 0;
  void ListFields(RecordFields& fields);
  friend bool operator==(const OldValue&, const OldValue&) = default;
};

// Recognizes a restored object of Kubernetes after controllers have written its status.
struct ObjectIdentity {
  std::string uid;
  std::uint32_t content_crc32c = 0;  // of kubernetes::ReadContent
  void ListFields(RecordFields& fields);
  friend bool operator==(const ObjectIdentity&, const ObjectIdentity&) = default;
};
// nullopt: the value is not a readable object.
std::optional<ObjectIdentity> IdentifyObject(std::string_view key, std::string_view value);

enum class Outcome {
  kUnknown,  // the restore was interrupted: the key may have been written
  kWritten,
  kLeft,
};

struct ReceiptKey {
  std::string key;
  // These recognize the written value. The value itself is in the backup.
  std::uint64_t value_bytes = 0;
  std::uint32_t value_crc32c = 0;
  std::int64_t after = 0;       // the cluster had this revision before
  std::optional<OldValue> old;  // nullopt: the key was missing
  std::optional<ObjectIdentity> object = {};
  Outcome outcome = Outcome::kUnknown;
  std::int64_t revision = 0;  // kWritten: the new mod_revision of the key

  // Whether the restore has written what the cluster has now, although no outcome is known.
  bool Matches(const etcd::KeyEntry& entry) const;
  void ListFields(RecordFields& fields);
  friend bool operator==(const ReceiptKey&, const ReceiptKey&) = default;
};
// For a key that is to be written.
ReceiptKey Announce(const etcd::Edit& edit, std::int64_t after, std::optional<OldValue> old);

class ReceiptWriter {
 public:
  // Creates the file with mode 0600. kAlreadyExists: there is a file.
  static Result<ReceiptWriter> Create(Files& files, const Files::Path& path,
                                      const ReceiptHead& head);

  // Durable when it returns. The keys are numbered in their order, from 0 on.
  Status Add(const std::vector<ReceiptKey>& keys);
  std::size_t size() const { return size_; }
  // These survive the end of the process, but perhaps not that of the machine, until End or Add.
  Status Written(std::size_t number, std::int64_t revision);
  Status Left(std::size_t number);
  // Durable when it returns.
  Status End(WallTime ended);

 private:
  explicit ReceiptWriter(std::unique_ptr<WritableFile> file) : file_(std::move(file)) {}
  Status Append(const Json& line);

  std::unique_ptr<WritableFile> file_;
  std::uint32_t sum_ = 0;
  std::size_t size_ = 0;  // the keys so far
  Status broken_;  // the first failure: nothing may follow a line that is not complete
};

struct Receipt {
  ReceiptHead head;
  std::vector<ReceiptKey> keys;
  std::optional<WallTime> ended;  // nullopt: the restore was killed, or the file is cut off
};

// Ignores an unfinished last line, which a killed restore leaves. kDataLoss: the file is not a
// receipt, or a line is damaged or missing.
Result<Receipt> ReadReceipt(Files& files, const Files::Path& path);

}  // namespace warden::keys
