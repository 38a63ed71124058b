#include "exporter/restore/run/moment.h"

#include <memory>

#include "exporter/base/text.h"
#include "exporter/datadir/edits.h"
#include "exporter/mvcc/hashes.h"
#include "exporter/mvcc/moment.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::restore {

Result<MomentFacts> GatherMoment(Files& files, const Files::Path& path,
                                 const SnapshotFacts& snapshot, std::int64_t revision,
                                 const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ReadableFile> file,
                          snapshot::OpenStoredFile(files, path));
  WARDEN_ASSIGN_OR_RETURN(const mvcc::KeySpace keys,
                          mvcc::KeySpace::Open(*file, snapshot.database_bytes));
  WARDEN_ASSIGN_OR_RETURN(const mvcc::Moment moment, mvcc::ReadMoment(keys, revision, stop));
  MomentFacts facts{.planned = {.revision = revision,
                                .hash = {},
                                .keys = moment.keys,
                                .ended_leases = moment.ended_leases.size()},
                    .keys_of_ended_leases = moment.keys_of_ended_leases};
  const auto hash = mvcc::HashKv(keys, revision, snapshot.compact_revision, stop);
  if (hash.ok()) facts.planned.hash = *hash;
  // With some compactions the hash depends on the member, and no file can tell it.
  if (!hash.ok() && hash.error().code() != Code::kFailedPrecondition) return hash.error();
  WARDEN_ASSIGN_OR_RETURN(facts.changed_keys, mvcc::CountChangedKeys(keys, revision, stop));
  return facts;
}

Findings RemarkOnMoment(const MomentFacts& moment, const SnapshotFacts& snapshot) {
  const std::string revision = "revision " + std::to_string(moment.planned.revision);
  Findings remarks;
  const auto add = [&](bool is_risk, const std::string& about, const std::string& text) {
    remarks.push_back(is_risk ? PlanRisk(about, text) : PlanNote(about, text));
  };
  const std::int64_t lost = snapshot.revision - moment.planned.revision;
  add(true, "loss",
      "the cluster is restored as it was at " + revision + ": the snapshot has " +
          Count(static_cast<std::uint64_t>(lost), "later revision") + ", which changed " +
          Count(moment.changed_keys, "key") + ", and these changes are lost");
  if (!moment.certainty.empty()) add(moment.is_vague, "time", moment.certainty);
  if (moment.planned.ended_leases > 0) {
    add(true, "leases",
        Count(moment.keys_of_ended_leases, "key") + " had a lease at " + revision +
            " that expired before the snapshot was taken. etcd deletes these keys " +
            FormatDuration(datadir::kEndedLeaseLife) +
            " after it starts. To keep them, save their values before the restore with `snapshot "
            "get -w json --at-revision " +
            std::to_string(moment.planned.revision) + "`");
  }
  if (snapshot.auth_enabled || snapshot.users > 0) {
    add(false, "auth",
        "users, roles and passwords have no history: they are as in the snapshot, not as at " +
            revision);
  }
  return remarks;
}

}  // namespace warden::restore
