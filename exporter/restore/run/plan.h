// The plan of a restore: what is restored, into which new cluster, and where each member keeps it.
//
// It is made once, from one look at the snapshot, and written to a file that every member's run
// uses: ids follow from names, URLs and token, and the new cluster's members must start from the
// same bytes. The file carries a digest over itself, so that one that was edited is refused.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"
#include "exporter/datadir/buckets.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/membership.h"
#include "exporter/datadir/target.h"
#include "exporter/mvcc/claims.h"
#include "exporter/recovery_point/point.h"

namespace warden::restore {

// A member of the cluster that the snapshot was taken of.
struct OldMember {
  std::uint64_t id = 0;
  std::string name;  // empty: unknown
  std::vector<std::string> peer_urls;
  std::vector<std::string> client_urls;
  bool is_learner = false;
  void ListFields(RecordFields& fields);
  friend bool operator==(const OldMember&, const OldMember&) = default;
};

// What the snapshot is and holds.
struct SnapshotFacts {
  std::string file;       // where the plan found it; a run may be given another copy of it
  std::string backup_id;  // empty: it is of no catalogue
  std::uint64_t size_bytes = 0;
  std::uint64_t database_bytes = 0;    // without the trailer
  std::string sha256;                  // of the file
  std::uint64_t tree_bytes = 0;        // about what the new database takes
  std::string etcd_version;            // of the member it came from, if a manifest tells
  std::string storage_version;         // "3.6.0"; empty below 3.6
  std::string cluster_version;         // "3.5.0"; empty if the cluster had none yet
  std::int64_t revision = 0;           // mvcc::Inspection::revision()
  std::optional<std::uint32_t> hash;   // mvcc::HashKv at it and at its own compaction
  std::int64_t compact_revision = -1;  // -1: never compacted
  std::uint64_t keys = 0;              // alive
  std::uint64_t leases = 0;
  bool auth_enabled = false;
  std::uint64_t users = 0;
  std::vector<std::string> alarms;  // "NOSPACE of 8e9e05c52164694d"
  std::uint64_t cluster_id = 0;     // 0: no manifest tells
  std::optional<WallTime> taken;    // likewise
  bool holds_kubernetes = false;    // keys below /registry/
  std::vector<OldMember> members;
  std::uint64_t removed_members = 0;
  // An estimate of the new database file. It exceeds the tree, because pages are never full.
  std::uint64_t restored_bytes() const { return tree_bytes + tree_bytes / 4; }
  void ListFields(RecordFields& fields);
  friend bool operator==(const SnapshotFacts&, const SnapshotFacts&) = default;
};

// The new cluster begins with the keys as they were at an earlier revision than the snapshot's.
struct PlannedMoment {
  std::int64_t revision = 0;
  std::optional<std::uint32_t> hash;  // mvcc::HashKv at it and at the snapshot's compaction
  std::uint64_t keys = 0;             // alive
  std::uint64_t ended_leases = 0;     // that come back for a short life (data/edits.h)
  void ListFields(RecordFields& fields);
  friend bool operator==(const PlannedMoment&, const PlannedMoment&) = default;
};

// Where a member keeps its data.
struct MemberDirectories {
  std::string name;
  Files::Path data_dir;
  std::optional<Files::Path> wal_dir;

  std::vector<Files::Path> Paths() const {
    return wal_dir ? std::vector{data_dir, *wal_dir} : std::vector{data_dir};
  }
  friend bool operator==(const MemberDirectories&, const MemberDirectories&) = default;
};

struct Plan {
  std::string id;  // of the form of a backup's
  WallTime created{};
  SnapshotFacts snapshot;
  std::string etcd_version;  // that will run: "3.5" or "3.5.21"
  datadir::Target target = datadir::Target::k37;
  datadir::NewCluster cluster;
  std::vector<MemberDirectories> places;  // of every member of the cluster, by name
  // --data-dir was not given: each run finds the directory of its machine (place.h).
  bool assumes_data_dirs = false;
  std::optional<PlannedMoment> moment;  // nullopt: that of the snapshot
  std::optional<datadir::RevisionBump> bump;
  bool keep_alarms = false;
  Findings remarks;  // what to know before it is carried out: risks and notes
  // As the file says that it was read from, which may have fields that are not known here. Empty:
  // it was made, not read.
  std::string digest = {};
  // The new cluster begins with the deletion of these keys (recovery_point/leaders.h).
  std::vector<std::string> left_out = {};
  // These keys come back only because the cluster still had them. The file does not have them.
  std::vector<mvcc::Claim> kept_leaders = {};
  // The Kubernetes distribution that manages these members, if any. Not stored in the file.
  std::string distribution = {};
  // The state that is restored. nullopt: the snapshot has no manifest, or the plan is an older one.
  std::optional<recovery_point::ResolvedPoint> point = {};
  // The snapshot file as this process has verified it. Not stored, because a plan's snapshot may
  // have been copied by the time that the plan is read.
  std::optional<FileState> verified_file = {};

  // nullptr if no member has that name.
  const MemberDirectories* PlaceOf(std::string_view name) const;
  // "a=http://...,b=http://...", by name; what every member's etcd is given.
  std::string InitialCluster() const;
  // The facts of the snapshot, with the keys as they are at restored_revision().
  SnapshotFacts RestoredFacts() const;
  std::int64_t restored_revision() const { return moment ? moment->revision : snapshot.revision; }
  // Where the new cluster goes on.
  std::int64_t new_revision() const {
    return restored_revision() + (bump ? bump->by : std::int64_t{left_out.empty() ? 0 : 1});
  }
};

// The two kinds of remark. A plan file stores only their subject and text.
Finding PlanRisk(std::string subject, std::string text);
Finding PlanNote(std::string subject, std::string text);

Json ToJson(const Plan& plan);  // with its digest
// SHA-256 over the content, hex: the same plan, whatever file it stands in. Of one that was read,
// what the file says.
std::string DigestOf(const Plan& plan);
// "3fa9 c1d2 0b7e 55a8": enough of it to compare two plans by eye.
std::string ShortDigestOf(const Plan& plan);
// kInvalidArgument: not a plan, one of a newer version, one that was changed after it was made, or
// one whose ids do not follow from its members.
Result<Plan> ParsePlan(std::string_view text);

inline constexpr std::size_t kPlanBytesMax = 1 << 20;
// How far plans and journals are indented.
inline constexpr int kPlanIndent = 2;

// Writes the file atomically, also over an existing file.
Status SavePlan(Files& files, const Files::Path& path, const Plan& plan);
// Reads a file that SavePlan wrote. Fails as ParsePlan.
Result<Plan> LoadPlan(Files& files, const Files::Path& path);

// Of a member of the new cluster; empty if it has none of that name.
std::vector<std::string> PeerUrlsOf(const Plan& plan, std::string_view member);

// What WriteDataDirectory needs to write the member's data to these paths. The member is one of the
// plan's.
datadir::DirectoryOptions OptionsOf(const Plan& plan, std::string_view member,
                                    const MemberDirectories& paths);

}  // namespace warden::restore
