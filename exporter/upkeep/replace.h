// Replaces a member whose data is lost, damaged or different by a new member, while the other
// members go on.
//
//   1. save      a verified snapshot of the cluster, in case a second member fails meanwhile
//   2. stop      the leadership moves away, and etcd stops
//   3. settings  etcd is told to join the cluster; without it, an etcd without data can found a new
//                and empty cluster
//   4. remove    the old member. A member that was removed can never come back with its data, so
//                from here on the only way is forward
//   5. move      the old data aside; nothing is deleted
//   6. add       the new member, as a learner, which has no vote
//   7. start     etcd, which fetches all data from the leader
//   8. promote   the new member as soon as it has caught up
//   9. compare   the data of all members
//
// A failure or a stop before step 4 starts the old etcd again, unless its data is lost. After a
// failure, a stop or a crash from step 4 on, the next run continues. The living cluster outranks
// the journal: each run looks at the cluster again before it stops etcd, moves data or removes a
// member.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "exporter/base/env.h"
#include "exporter/etcd/upkeep.h"
#include "exporter/machine/member_node.h"
#include "exporter/upkeep/replace_journal.h"
#include "exporter/upkeep/replace_plan.h"

namespace warden::upkeep {

// What the work needs; all outlive the call.
struct ReplacerContext {
  Env env;
  etcd::Cluster& cluster;
  etcd::Upkeep& upkeep;
  machine::MemberNode& node;
  std::optional<FileOwner> owner;  // the user of etcd; nullopt: unknown, or root
  // Saves a verified snapshot of the cluster to this new file.
  std::function<Status(const Files::Path& file)> save_snapshot;
  std::function<collector::HashCheck()> compare_hashes;
  Milliseconds look_timeout{5'000};
  Milliseconds timeout{600'000};  // of each step that waits for the cluster
  Milliseconds pause{500};        // between two looks
  Files::Path snapshot_dir = {};  // empty: next to the data directory
};

// Whether the next run continues with this journal. A replacement that changed nothing for the
// cluster is planned anew, unless it has just been interrupted with the old etcd stopped. So is one
// whose place another member has taken.
bool IsContinued(const ReplaceJournal& journal, const Look& look, WallTime now);

// A journal for a replacement that has not begun. `random` makes its id unique.
ReplaceJournal BeginJournal(const Replacement& replacement, const ReplaceTarget& target,
                            WallTime now, std::uint32_t random);

// Makes all steps that the journal does not have yet. `journal` is up to date after a failure, too.
Status Replace(ReplaceJournal& journal, const ReplacerContext& context);

}  // namespace warden::upkeep
