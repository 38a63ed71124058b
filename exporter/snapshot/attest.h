// Level 3: does the snapshot equal what the voters of the live cluster hold?
//
// The KV hash is computed from the file for its own revision, and each voter is asked for its own
// (HashKV). A voter that has compacted further in the meantime answers for that compaction, which
// the file can compute as well. A member's writes wait while it computes, so one is asked at a
// time, the leader last, and only if the policy says so or a follower holds other data.
//
// The hash covers every key's newest value, and the history since the compaction. It leaves out, as
// etcd's own does, values of before the compaction that were replaced since, and all buckets but
// `key`: for leases, users and alarms there is only the member's own word.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/record.h"
#include "exporter/config/attest_policy.h"
#include "exporter/etcd/cluster.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/snapshot/vote.h"

namespace warden::snapshot {

enum class Verdict {
  kAttested,    // a quorum of the voters holds the same data, as far as the hash reaches
  kMismatch,    // so many voters hold other data that no quorum can hold the snapshot's
  kUnattested,  // it could not be told; `reason` says why
};
std::string_view VerdictName(Verdict verdict);  // "attested", "mismatch", "unattested"

struct Attestation {
  Verdict verdict = Verdict::kUnattested;
  int agreed = 0;                      // voters whose hash equals the file's
  int voters = 0;                      // of the cluster, asked or not
  std::vector<std::string> differing;  // voters whose hash is another one
  std::string reason;                  // one line; empty if all that were to be asked agreed
  std::vector<MemberVote> votes = {};  // of the members that were compared

  // Whether a voter has other data, and no quorum confirms the snapshot.
  bool IsContradicted() const {
    return verdict == Verdict::kMismatch || (verdict != Verdict::kAttested && !differing.empty());
  }

  void ListFields(RecordFields& fields) {
    fields("verdict", Named{verdict, VerdictName, Verdict::kUnattested}, Presence::kAdded);
    fields("agreed", agreed, Presence::kAdded);
    fields("voters", voters, Presence::kAdded);
    fields("differing", differing, Presence::kOptional);
    fields("reason", reason, Presence::kOptional);
    fields("votes", votes, Presence::kOptional);
  }
};

// "attested (2 of 3)", "mismatch: other data on etcd-2 (…)", "unattested: …".
std::string Describe(const Attestation& attestation);

// A member that computes for longer is left out, as is one that has not caught up with the
// snapshot's revision for as long.
inline constexpr Seconds kAttestTimeout{60};
inline constexpr Seconds kCatchUpTimeout{5};
// The leader pauses the cluster's writes for about as long as a follower took to hash. A degraded
// cluster has no reserves, so kQuorum leaves the leader out if that took longer.
inline constexpr Seconds kLeaderPauseMax{2};
// A follower that has just sent the snapshot hashes from its page cache, but the leader may have to
// read its whole database from disk. Only the size bounds that pause.
inline constexpr std::int64_t kLeaderBytesMax = 250'000'000;

// What an attestation needs; all outlive the call.
struct AttestContext {
  Env env;
  etcd::Cluster& cluster;
  config::AttestPolicy policy = config::AttestPolicy::kFollowers;
  std::uint64_t cluster_id = 0;  // of the snapshot: voters of another cluster are not asked
  // Members that an earlier backup found inconsistent. They are asked even if they lead.
  std::set<std::uint64_t> suspects = {};
  // Members whose own snapshot was just rejected. They count as differing unless they now agree.
  std::set<std::uint64_t> outvoted = {};
  // The member that has just sent the snapshot, if any. A leader that is not asked still counts if
  // the file is a copy of its own database.
  std::optional<std::uint64_t> sender = {};
};

// Asks the voters for their hash at `revision`, the snapshot's. Blocks until the deadline at most,
// but for the time that it takes to read the file once or twice.
Attestation Attest(const AttestContext& context, const mvcc::KeySpace& keys, std::int64_t revision,
                   const Deadline& deadline);

}  // namespace warden::snapshot
