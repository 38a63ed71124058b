// One member's snapshot: streamed into a file, every byte accounted for, and proven up to level 2.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/disk/policy.h"
#include "exporter/etcd/cluster.h"
#include "exporter/snapshot/attest.h"
#include "exporter/snapshot/members.h"
#include "exporter/snapshot/pace.h"
#include "exporter/snapshot/source.h"
#include "exporter/snapshot/stream_check.h"
#include "exporter/snapshot/verify.h"

namespace warden::snapshot {

struct Taken {
  Source source;
  StreamSummary stream;
  std::string storage_version;  // 3.6+, else empty
  WallTime started{};
  Nanoseconds duration{};  // of the stream
  Nanoseconds verify_duration{};
  Verification verification;  // level 2, or it would not have been taken
  Attestation attestation;    // of Take; Receive leaves it unattested
  // What whoever restores this one day has to know: the best member there was had a flaw.
  std::vector<std::string> notes;

  Level level() const {
    return attestation.verdict == Verdict::kAttested ? Level::kAttested : verification.level();
  }
  Origin origin() const {
    return {.cluster_id = source.status.cluster_id,
            .etcd_version = source.status.version,
            .taken = started,
            .members = source.members,
            .has_v2_keys = std::ranges::count(notes, NoteOnV2Keys()) > 0};
  }
};

// Where a snapshot failed, or the backup that is made of it.
enum class FailureStage { kConnect, kAuth, kStream, kWrite, kVerify, kUpload, kPrune };
inline constexpr std::array<std::string_view, 7> kFailureStageNames = {
    "connect", "auth", "stream", "write", "verify", "upload", "prune"};
inline std::string_view FailureStageName(FailureStage stage) {
  return kFailureStageNames.at(static_cast<std::size_t>(stage));
}

struct TakeError {
  FailureStage stage = FailureStage::kConnect;
  Status status;
};

// Either `taken` or `error`.
struct TakeOutcome {
  std::optional<Taken> taken;
  TakeError error;
};

// A stream that brings nothing for this long is given up.
inline constexpr Milliseconds kIdleTimeout{30'000};

// What a snapshot needs; all outlive the call.
struct Context {
  Env env;
  etcd::Cluster& cluster;
  Milliseconds idle_timeout = kIdleTimeout;
  std::optional<std::uint64_t> cluster_id;  // of the newest backup
  // Whether a cluster with another id may follow, or why not; empty: none may.
  std::function<Status(const etcd::MemberStatus& other)> may_follow;
  std::optional<std::int64_t> newest_revision;  // of the newest backup; no member should be behind
  config::AttestPolicy attest = config::AttestPolicy::kFollowers;
  // Makes a pause that spares the member and the disk (see pace.h). Returns false if the snapshot
  // has become urgent, which ends the pauses. Empty: the snapshot comes at full speed.
  std::function<bool(Nanoseconds)> rest;
  SpeedLimit speed;                          // of a stream with pauses
  std::optional<std::uint64_t> quota_bytes;  // of members that do not report their quota
  etcd::Cluster* voters = nullptr;           // through which they are asked; nullptr: `cluster`
  mvcc::Progress meter;                      // of the stream; may be empty
  disk::Purpose purpose = disk::Purpose::kOperator;
  std::optional<config::MinFree> min_free = {};
  // Called before the space for a member's snapshot is reserved; may be empty.
  std::function<void(const etcd::MemberStatus&)> make_room = {};
  std::set<std::uint64_t> suspects = {};  // as in AttestContext
};

// The time that streaming a database of this size may take: a start, and a floor under the rate.
Nanoseconds StreamTimeLimit(std::uint64_t database_bytes);

// Streams the member's database into the new file `path` (mode 0600), which is verified, synced and
// closed on success and does not exist after a failure. The stage of a failure is kConnect as long
// as nothing has arrived, kAuth if our user was refused, kVerify for bytes that are not what they
// should be.
TakeOutcome Receive(const Context& context, const Source& source, const Files::Path& path,
                    const Deadline& deadline);

// The same through `sink`, for what cannot be read back: the stream's length and digest are proven
// (level 0), and nothing else.
TakeOutcome Relay(const Context& context, const Source& source,
                  const std::function<Status(std::span<const std::byte>)>& sink,
                  const Deadline& deadline);

}  // namespace warden::snapshot
