#include "exporter/diagnosis/cause_table.h"

#include <array>

namespace warden::diagnosis {
namespace {

using enum CauseEntry::Role;
using enum CauseEntry::Course;
using enum CauseEntry::Text;
using enum CauseEntry::InDoctor;
using enum CauseEntry::FollowUp;

// If replicas of etcd-warden disagree, the highest code wins, so the vaguer causes of a failure
// have the lower codes.
// clang-format off
constexpr auto kCauseTable = std::to_array<CauseEntry>({
    {Cause::kNone, "", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kNoConnection, "no_connection", kRoot, kLasting, kQuotes, kOwnCheck, kHost,
     {2, "connections fail", ""}},
    {Cause::kHandshakeRefused, "handshake_refused", kRoot, kLasting, kQuotes, kOwnCheck, kNothing,
     {3, "the TLS handshake fails",
      "check the expiry, names and CA of the server and client certificates"}},
    {Cause::kCallHangs, "call_hangs", kRoot, kLasting, kQuotes, kListed, kHostAndOwnCertificate,
     {4, "etcd accepts connections but does not respond",
      "the cause is unknown from here; run `status` on the member's host, which checks its log "
      "and settings"}},
    {Cause::kNotStarted, "not_started", kRoot, kLasting, kQuotes, kOwnCheck, kNothing},
    {Cause::kDiskHangs, "disk_hangs", kRoot, kLasting, kFigures, kListed, kNothing,
     {11, "a disk is hung", "check the member's disk with `dmesg` and `iostat -x 1`"}},
    {Cause::kApplyStuck, "apply_stuck", kRoot, kLasting, kQuotes, kListed, kNothing,
     {9, "Raft entries are not being applied",
      "a backend commit or WAL write is probably hung or very slow; check the member's disk with "
      "`dmesg` and `iostat -x 1`"}},
    {Cause::kDefragmenting, "defragmenting", kRoot, kTransient, kQuotes, kListed, kNothing,
     {16, "a defragmentation is running",
      "wait for it to finish, and keep the other members running"}},
    {Cause::kReceivingSnapshot, "receiving_snapshot", kRoot, kTransient, kQuotes, kListed, kNothing,
     {17, "it is receiving the leader's snapshot",
      "wait for it to finish; a restart would start the transfer over"}},
    {Cause::kReplicationStuck, "replication_stuck", kRoot, kLasting, kQuotes, kListed, kNothing,
     {8, "heartbeats arrive, but entries do not",
      "the network is probably dropping large packets; check the MTU between the members"}},
    {Cause::kNoLeader, "no_leader", kRoot, kLasting, kQuotes, kListed, kOwnCertificate,
     {6, "the member has no leader",
      "it may be partitioned from its peers, or too slow to follow them; check the peer port, "
      "and the member's log"}},
    {Cause::kNoQuorum, "no_quorum", kRoot, kLasting, kQuotes, kListed, kAllCertificates},
    {Cause::kReadFails, "read_fails", kRoot, kLasting, kQuotes, kListed, kNothing,
     {5, "reads fail, and the cause is not known",
      "check the CPU, disks and logs of this member and the leader, and the network between them"}},
    {Cause::kNoNewConnections, "no_new_connections", kRoot, kLasting, kQuotes, kListed, kNothing,
     {7, "new connections are not accepted",
      "check its client port's firewall, and count its connections with `ss -tn sport = :2379`"}},
    {Cause::kRestarts, "restarts", kRoot, kFollowsRestart, kFigures, kListed, kNothing,
     {30, "etcd keeps restarting",
      "check the log before the last restart, the liveness probe and the memory limit"}},
    {Cause::kFlapping, "flapping", kSymptom, kFollowsRestart, kFigures, kListed, kNothing,
     {38, "it keeps dropping out",
      "check the member's network, and its log for pauses caused by the disk or CPU"}},
    {Cause::kProcessorStarved, "processor_starved", kRoot, kLasting, kFigures, kListed, kNothing,
     {12, "etcd is starved of CPU, or its disk and network are slow",
      "check load, steal time and swap with `top`, etcd's CPU limit, and the disk with `iostat "
      "-x 1`"}},
    {Cause::kDiskSlow, "disk_slow", kRoot, kLasting, kFigures, kListed, kNothing,
     {10, "a disk is slow",
      "check for I/O contention with `iostat -x 1`; etcd needs fsync latency below 10 ms"}},
    {Cause::kLinkCut, "link_cut", kRoot, kFollowsRestart, kQuotes, kListed, kAllCertificates,
     {13, "the peer network is congested or partitioned",
      "check the network and the firewalls for the peer port in both directions, and the peer "
      "certificates"}},
    {Cause::kLinkSlow, "link_slow", kSymptom, kFollowsRestart, kFigures, kListed, kNothing,
     {15, "peers respond slowly, because of the network or CPU",
      "check the network between the two members, and their CPU"}},
    {Cause::kPeerCertificateExpired, "peer_certificate_expired",
     kRoot, kLasting, kQuotes, kListed, kAllCertificates,
     {14, "a peer certificate has expired",
      "renew the certificate in --peer-cert-file; with kubeadm, run `kubeadm certs renew "
      "etcd-peer`"}},
    {Cause::kExpensiveRequests, "expensive_requests", kRoot, kLasting, kQuotes, kListed, kNothing,
     {19, "clients send expensive reads", "search the member's log for \"took too long\""}},
    {Cause::kSlowRequests, "slow_requests", kSymptom, kLasting, kQuotes, kListed, kNothing},
    {Cause::kFailingRequests, "failing_requests", kSymptom, kLasting, kQuotes, kListed, kNothing},
    {Cause::kWatchersGrow, "watchers_grow", kIndependent, kLasting, kFigures, kListed, kNothing,
     {21, "a client leaks watchers",
      "look for a client that opens watches and never cancels them"}},
    {Cause::kWatchersBehind, "watchers_behind", kSymptom, kLasting, kFigures, kListed, kNothing,
     {20, "watchers are lagging",
      "look for a client that does not read its events, or that has a saturated connection: `ss "
      "-tn sport = :2379` shows a full Send-Q"}},
    {Cause::kLeasesGrow, "leases_grow", kIndependent, kLasting, kFigures, kListed, kNothing,
     {22, "a client leaks leases",
      "list them with `etcdctl lease list`, and look for a client that grants leases and never "
      "revokes them"}},
    {Cause::kMemoryLow, "memory_low", kRoot, kLasting, kFigures, kListed, kNothing,
     {23, "memory may be running out",
      "look for \"Out of memory\" in `dmesg`, and check etcd's memory limit"}},
    {Cause::kDescriptorsLow, "descriptors_low", kRoot, kLasting, kFigures, kListed, kNothing,
     {24, "file descriptors are running out",
      "raise etcd's LimitNOFILE, or find the client holding the connections: `ss -tn sport = "
      ":2379`"}},
    {Cause::kClockOff, "clock_off", kIndependent, kLasting, kFigures, kOwnCheck, kNothing,
     {25, "its clock differs from etcd-warden's",
      "synchronize both hosts with NTP, because the age of backups and the validity of "
      "certificates depend on the clocks"}},
    {Cause::kVersionUnsafe, "version_unsafe", kIndependent, kLasting, kFigures, kListed, kNothing,
     {26, "its version has known data loss bugs",
      "upgrade to the latest patch release, at least 3.4.22 or 3.5.6"}},
    {Cause::kRestartUnsafe, "restart_unsafe", kIndependent, kLasting, kQuotes, kListed, kNothing,
     {37, "it would not survive a restart",
      "run `doctor` on the member's host, and keep etcd running until the problem is fixed"}},
    {Cause::kLagging, "lagging", kSymptom, kTransient, kFigures, kListed, kNothing,
     {18, "it lags behind the leader", ""}},
    {Cause::kDataDiffers, "data_differs", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kSizeSkew, "size_skew", kRoot, kLasting, kFigures, kListed, kNothing},
    {Cause::kAlarmNoSpace, "alarm_nospace", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kAlarmCorrupt, "alarm_corrupt", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kNoCompaction, "no_compaction", kRoot, kLasting, kQuotes, kListed, kNothing,
     {27, "old revisions are not compacted", ""}},
    {Cause::kFreePages, "free_pages", kRoot, kLasting, kQuotes, kListed, kNothing,
     {28, "the database is fragmented", ""}},
    {Cause::kQuotaNear, "quota_near", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kLearner, "learner", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kRoleConflict, "role_conflict", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kWrongCluster, "wrong_cluster", kRoot, kLasting, kQuotes, kOwnCheck, kNothing},
    {Cause::kNotListed, "not_listed", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kDuplicateMember, "duplicate_member", kRoot, kLasting, kQuotes, kListed, kNothing,
     {29, "several servers share a member ID",
      "they were bootstrapped separately or cloned, and etcd ignores --initial-cluster once it "
      "has data. Choose the server whose data to keep, stop the others, and add them again with "
      "empty data directories"}},
    {Cause::kDataLost, "data_lost", kIndependent, kLasting, kQuotes, kListed, kNothing},
    {Cause::kClusterUnreachable, "cluster_unreachable",
     kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kWritesStall, "writes_stall", kRoot, kLasting, kQuotes, kListed, kNothing,
     {31, "nothing is being committed",
      "the network is probably dropping large packets; check the MTU between the members, and "
      "then their disks"}},
    {Cause::kNoTolerance, "no_tolerance", kSymptom, kLasting, kQuotes, kListed, kNothing},
    {Cause::kElections, "elections", kSymptom, kLasting, kFigures, kListed, kNothing,
     {32, "elections are frequent",
      "look for a leader with a slow disk or too little CPU, and for a follower that keeps "
      "losing its connection"}},
    {Cause::kSplitView, "split_view", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kMemberCount, "member_count", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kVersionChange, "version_change", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kKine, "kine", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kLookupFailed, "lookup_failed", kObserver, kLasting, kQuotes, kListed, kNothing,
     {33, "etcd-warden cannot resolve the host name",
      "check DNS on etcd-warden's host with `getent hosts NAME`; the name of a container or pod "
      "resolves only while it runs"}},
    {Cause::kPathBlocked, "path_blocked", kObserver, kLasting, kQuotes, kListed, kNothing,
     {34, "etcd is running, but etcd-warden cannot connect to it",
      "check the firewalls and routes between etcd-warden's host and the client port, and etcd's "
      "--listen-client-urls"}},
    {Cause::kClientCertificate, "client_certificate",
     kObserver, kLasting, kQuotes, kOwnCheck, kNothing,
     {35, "etcd rejects etcd-warden's client certificate",
      "check the expiry and CA of the certificate in tls.cert_file, and renew it"}},
    {Cause::kObserverOverloaded, "observer_overloaded",
     kObserver, kLasting, kQuotes, kListed, kNothing,
     {36, "etcd-warden is overloaded",
      "check the load and swap on etcd-warden's host, and its limits on CPU, memory and open "
      "files"}},
    {Cause::kUserRefused, "user_refused", kRoot, kLasting, kQuotes, kOwnCheck, kNothing},
    {Cause::kLoginTimeout, "login_timeout", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kNotCovered, "not_covered", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kOnlyLoopback, "only_loopback", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kReadUnknown, "read_unknown", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kMetricsUnreadable, "metrics_unreadable", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kQuotaUnknown, "quota_unknown", kRoot, kLasting, kQuotes, kListed, kNothing},
    {Cause::kDataUnknown, "data_unknown", kRoot, kLasting, kQuotes, kListed, kNothing},
});
// clang-format on

consteval bool ListsEveryCauseInOrder() {
  for (std::size_t i = 0; i < kCauseTable.size(); ++i) {
    if (kCauseTable.at(i).cause != static_cast<Cause>(i)) return false;
  }
  return kCauseTable.size() == kCauseCount;
}
static_assert(ListsEveryCauseInOrder());

}  // namespace

std::span<const CauseEntry> CauseTable() {
  return kCauseTable;
}

const CauseEntry& EntryOf(Cause cause) {
  return kCauseTable.at(static_cast<std::size_t>(cause));
}

}  // namespace warden::diagnosis
