// The hosts that share a destination. Each publishes one signed record there, and replaces it with
// a new file when it changes:
//
//   meta/hosts/<host>.<sequence>.json
//
// This host keeps its own record and the last one it saw of every other host in
// claims/<destination>.hosts. Without that file it becomes a new host, and its old record retires.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/record.h"

namespace warden::offsite {

// After this long without a new record, a host counts as stopped, and the others report its
// lost copies.
inline constexpr std::chrono::hours kHostStoppedAfter{12};
// After this long, they may prune its copies, except those it still relies on.
inline constexpr std::chrono::days kHostRetiredAfter{7};
// After this long, its record is removed, which releases those copies and its archive too.
inline constexpr std::chrono::days kHostForgottenAfter{30};
inline constexpr std::size_t kHostRecordBytesMax = std::size_t{16} << 20;

struct HostRecord {
  std::string name = {};                // only for messages
  std::string policy = {};              // equal on hosts with interchangeable copies; may be empty
  std::string cloned_from = {};         // its earlier ID, which it found another host using
  bool is_paused = false;               // it suspects that the cluster has lost data
  std::set<std::string> uploaded = {};  // backup IDs
  std::set<std::string> held = {};  // exempt from the rules, such as bases and offloaded backups
  std::set<std::string> offloadable = {};  // may become the only copy without further notice
  std::set<std::string> lost = {};
  std::set<std::string> chains = {};
  std::vector<std::string> pruned = {};  // its recent deletions, oldest first

  // Durations add up in small steps while this host can write to the destination. So neither a
  // clock step nor an outage that affects every host retires anyone.
  std::map<std::string, Seconds> silence = {};  // for how long each file has not been replaced
  Seconds observed{};                           // for how long hosts have been publishing records

  void ListFields(RecordFields& fields);
  friend bool operator==(const HostRecord&, const HostRecord&) = default;
};

struct KnownHost {
  std::string id = {};
  std::int64_t sequence = 0;
  HostRecord record = {};
  bool is_readable = true;  // otherwise `record` is an earlier one, or empty

  std::string FileName() const;
  // Sets only the ID and the sequence number.
  static std::optional<KnownHost> FromFileName(const std::string& name);
  void ListFields(RecordFields& fields);
};

struct HostTable {
  KnownHost own = {};         // has no ID before the first attempt to publish
  bool is_published = false;  // the destination has the current `own`
  std::optional<WallTime> renewed = {};
  std::vector<KnownHost> others = {};
  // Chains that ended before this time, and that no host lists, can be deleted.
  std::optional<WallTime> archive_cutoff = {};

  // The results of this round's listing, which are not stored.
  std::set<std::string> listed = {};
  Status unlisted = {};  // why the host records could not be listed
  bool has_new_host = false;

  // A missing or damaged file gives an empty table.
  static Result<HostTable> Load(Files& files, const Files::Path& backup_dir,
                                const std::string& destination);
  Status Save(Files& files, const Files::Path& backup_dir, const std::string& destination) const;

  // The longest silence that any host has observed.
  Seconds SilenceOf(const KnownHost& host) const;
  bool IsStopped(const KnownHost& host) const { return SilenceOf(host) >= kHostStoppedAfter; }
  bool IsRetired(const KnownHost& host) const { return SilenceOf(host) >= kHostRetiredAfter; }
  // The first other host that has `id` in this list, or nullptr.
  const KnownHost* FindOther(std::set<std::string> HostRecord::*list, const std::string& id) const;
  std::set<std::string> ListPruned() const;
  void ListFields(RecordFields& fields);
};

}  // namespace warden::offsite
