// The facts of one machine, as records that travel between the machines.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/record.h"
#include "exporter/mvcc/cluster_state.h"
#include "exporter/restore/run/plan.h"
#include "exporter/restore/stages.h"

namespace warden::recover {

using Member = restore::OldMember;
using Members = std::vector<Member>;

Members MembersOf(const mvcc::MemberList& list);
// Reads the value of etcd's --initial-cluster.
Members ParseMembers(std::string_view initial_cluster);
// By the peer URLs; by the names if one of the members has no URL.
bool IsSameMember(const Member& one, const Member& other);

// The stage that all machines have reached. A stage is recorded on all before it begins on any.
using restore::Stage;
using restore::StageName;

// The restore of all members. Each machine keeps a copy, so any machine can continue or undo it.
struct Journal {
  std::string id;  // of the plan
  Stage stage = Stage::kPrepared;
  WallTime updated{};
  std::uint64_t cluster_id = 0;  // of the new cluster
  std::uint64_t old_cluster_id = 0;
  std::string plan;          // the text of its file
  std::string choice;        // the flags that have chosen the state; may be empty
  bool was_running = false;  // the etcd of this machine, before the restore

  bool is_unfinished() const {
    return stage != Stage::kPrepared && stage != Stage::kDone && stage != Stage::kUndone;
  }
  void ListFields(RecordFields& fields);
};

// Members that a recovery removes from the cluster in order to add them again. Each machine keeps
// the list, so that the next run does not forget them.
struct AwaitedMembers {
  WallTime since{};
  Members members;

  void ListFields(RecordFields& fields);
};

enum class DataState : std::uint8_t { kUnknown, kWhole, kLost, kDamaged };
std::string_view DataStateName(DataState state);

struct MemberData {
  DataState state = DataState::kUnknown;
  std::string fault;             // why the data is not whole
  std::uint64_t cluster_id = 0;  // 0: unknown
  bool began_empty = false;      // the cluster was founded without data, and not restored
  std::int64_t revision = 0;     // of the database; 0 unless the database is whole
  // The entries of the log that the database lacks. Each makes one revision at most.
  std::int64_t later_entries = 0;
  std::uint64_t last_term = 0;
  std::uint64_t last_index = 0;
  Members members;

  void ListFields(RecordFields& fields);
};

struct MachineFacts {
  Member member;  // as the settings name it
  std::string source;
  std::string version;  // of etcd; empty: unknown
  std::string initial_cluster;
  Files::Path data_dir;
  std::optional<Files::Path> wal_dir;
  bool is_pod = false;
  bool is_running = false;
  bool is_being_replaced = false;
  std::optional<std::uint64_t> free_bytes;
  MemberData data;
  std::optional<Journal> journal;
  Members awaited;

  void ListFields(RecordFields& fields);
};

struct LiveMember {
  Member member;
  bool answers = false;
  bool works = false;  // as diagnosis::MemberVerdict
  std::int64_t revision = 0;
  std::string fault;  // with its remedy

  void ListFields(RecordFields& fields);
};

// The running cluster and the network, as one machine sees them.
struct LiveView {
  std::uint64_t cluster_id = 0;
  std::vector<LiveMember> members;  // empty: no endpoint has answered
  std::string failure;              // then says why
  // The peer URLs of other members that accept a connection.
  std::vector<std::string> listening;
  std::vector<std::string> silent;  // these neither accept nor refuse it
  // Why the etcd of this machine would not start, each with its remedy.
  std::vector<std::string> obstacles;
  std::string certificate;  // the verdict of the preflight about its peer certificate

  const LiveMember* Find(const Member& member) const;
  Members Listed() const;
  void ListFields(RecordFields& fields);
};

struct HashVerdict {
  Members mismatched;
  bool is_disputed = false;  // no majority has the same data
  std::string failure;       // why not all members were compared

  void ListFields(RecordFields& fields);
};

}  // namespace warden::recover
