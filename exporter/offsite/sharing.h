// Decides which host is responsible for which copy at a shared destination.
//
// While a host is active, only it deletes the copies that it uploaded. It alone knows for certain
// which are bases or offloaded, so pruning needs no lock. With `scope: cluster`, it also counts the
// other hosts' copies toward the rules. A copy is only ever displaced by a newer one, so hosts that
// prune concurrently, or from an outdated listing, cannot each rely on what the other deletes.
//
// The states of one copy, as a host sees it. The lists are in Claims, Ledger and HostRecord.
//
//   state     meaning                                     next state, and when
//   pending   a local backup has no copy yet              uploaded: claimed first, then sent
//   uploaded  this host sent it, and manages it           deleting: no rule keeps it, or a user
//                                                         deletes it; faulty: a check fails
//   foreign   another host sent it; never pruned here     adopted: `backup rebuild`, or this host
//                                                         succeeds that one; pruned: by its host
//   adopted   managed here unless its host is active      as for uploaded
//   deleting  its deletion is announced in `pruned`       pruned: the manifest is deleted first
//   pruned    gone on purpose, so no host misses it       pending: a rule or a pin wants it again
//   faulty    missing or damaged                          pending: the local backup can be sent;
//                                                         lost: otherwise, unless it is missing and
//                                                         not expected, and is just forgotten
//   lost      raises an alert, and displaces no copy      back: it is intact again; forgotten:
//                                                         `backup rebuild`, or a host prunes it
//
// A stored copy can also be any of these:
//
//   expected     its absence is a loss. This includes the foreign copies of a stopped host.
//   held         a host needs it, as a base or as its only copy, so no host's rules delete it.
//   offloadable  it can become held without notice, so other hosts do not prune it after adoption.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/offsite/hosts.h"
#include "exporter/offsite/round.h"

namespace warden::offsite {

bool IsClusterWide(const config::DestinationConfig& destination);
// See HostRecord::policy.
std::string DigestPolicy(const config::DestinationConfig& destination);

// A view of the round at one moment. It does not contact the destination.
class Sharing {
 public:
  explicit Sharing(const Round& round);

  // The other active host that is responsible for the copy, or nullptr.
  const KnownHost* FindOwner(const std::string& id) const;
  // Whether this host deletes the copy once it has expired, and reports its loss.
  bool Manages(const std::string& id) const;
  // Why the rules neither count nor delete the copy, as far as other hosts are concerned, or "".
  std::string ExplainExemption(const std::string& id) const;
  bool CountsEveryHost() const;
  // Whether another active host has uploaded the copy, and it continues this host's own uploads.
  bool IsFromReplica(const std::string& id) const;
  bool WasPruned(const std::string& id) const { return pruned_.contains(id); }
  // Whether no other host will delete the copy if it becomes the only one.
  bool CanRelyOn(const std::string& id) const;

  // Earlier versions publish no record, and may delete any copy that is older than their own.
  // This is the newest copy that no record explains, or "".
  const std::string& newest_unrecorded() const { return newest_unrecorded_; }
  bool has_unrecorded_replica() const { return has_unrecorded_replica_; }
  const backup::Brief* newest_own() const { return own_.empty() ? nullptr : own_.back(); }

  // The copies that stopped hosts have left, and that no host has pruned. Whatever the scope, this
  // host reports their loss, because their own hosts no longer can.
  std::set<std::string> ListCopiesOfStoppedHosts() const;

  // With `scope: cluster`: what this host may take over from hosts that are gone.
  bool MayInherit(const KnownHost& host) const;
  Names ListAbandonedCopies() const;
  std::optional<WallTime> FindArchiveCutoff() const;

 private:
  const backup::Brief* FindNewestOf(const KnownHost& host) const;
  bool FitsOwnHistory(const backup::Brief& copy) const;
  std::string FindUncertainty() const;
  std::string ExplainSeparation(const KnownHost& host) const;
  std::optional<WallTime> FindAbandonmentTime() const;

  const Round& round_;
  const HostTable& hosts_;
  const std::set<std::string> pruned_;
  std::vector<const KnownHost*> active_;
  std::vector<const backup::Brief*> own_;  // intact uploads, oldest first
  std::vector<const backup::Brief*> unrecorded_;
  std::string newest_unrecorded_;
  bool has_unrecorded_replica_ = false;
  std::string uncertainty_;  // why each host applies the rules to its own uploads only
  std::map<const KnownHost*, std::string> separations_;
};

// Claims the copies of hosts that are gone. The caller saves the claims.
void InheritFromRetiredHosts(Round& round);

}  // namespace warden::offsite
