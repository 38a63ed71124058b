// What a plan has to know of a snapshot: read and verified once, when the plan is made.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/recovery_point/leaders.h"
#include "exporter/restore/run/moment.h"
#include "exporter/restore/run/plan.h"
#include "exporter/snapshot/members.h"
#include "exporter/snapshot/verify.h"

namespace warden::restore {

struct ReadFacts {
  SnapshotFacts facts;
  Findings remarks;                   // what is odd about it
  snapshot::MembersEvidence members;  // how far facts.members can be believed
  // The earlier revision that is to be restored, by GatherMoment; nullopt: that of the snapshot.
  std::optional<MomentFacts> moment = {};
  bool may_have_claims = false;  // If it is false, mvcc::FindClaims is not worth its reading.
  recovery_point::LeaderDecision leaders = {};
  std::optional<FileState> verified_file = {};
};

// Verifies the file to level 2, and with a manifest that it is the backup of that manifest. Without
// a manifest, uses what backup::FindOrigin knows about the file. A backup in quarantine causes a
// risk in the remarks. kDataLoss: the file is damaged, or not the manifest's. Other errors are
// those of VerifyFile. `packed` is the file whose unpacked content is at `path`, if it is packed.
Result<ReadFacts> GatherFacts(Files& files, const Files::Path& path,
                              const std::optional<backup::Manifest>& manifest,
                              const snapshot::VerifyOptions& options,
                              const Files::Path& packed = {});

}  // namespace warden::restore
