#include "exporter/diagnosis/cause_table.h"

#include <algorithm>
#include <array>

namespace warden::diagnosis {
namespace {

// If replicas of etcd-warden disagree, the highest code wins, so the vaguer causes of a failure
// come first.
constexpr auto kCauseTable = std::to_array<CauseEntry>({
    {Cause::kNoConnection, 2, "connections fail", ""},
    {Cause::kHandshakeRefused, 3, "the TLS handshake fails",
     "check the expiry, names and CA of the server and client certificates"},
    {Cause::kCallHangs, 4, "etcd accepts connections but does not respond",
     "the cause is unknown from here; run `status` on the member's host, which checks "
     "its log and settings"},
    {Cause::kReadFails, 5, "reads fail for no local reason",
     "check the disks and logs of this member and the leader, and the network between them"},
    {Cause::kNoLeader, 6, "the member has no leader",
     "it is probably partitioned from its peers; check the peer port, and check the member's log"},
    {Cause::kNoNewConnections, 7, "new connections are not accepted",
     "check its client port's firewall, and count its connections with `ss -tn sport = :2379`"},
    {Cause::kReplicationStuck, 8, "heartbeats arrive, but entries do not",
     "the network is probably dropping large packets; check the MTU between the members"},
    {Cause::kApplyStuck, 9, "Raft entries are not being applied",
     "a backend commit or WAL write is probably hung or very slow; check the member's disk with "
     "`dmesg` and `iostat -x 1`"},
    {Cause::kDiskSlow, 10, "a disk is slow",
     "check for I/O contention with `iostat -x 1`; etcd needs fsync latency below 10 ms"},
    {Cause::kDiskHangs, 11, "a disk is hung",
     "check the member's disk with `dmesg` and `iostat -x 1`"},
    {Cause::kProcessorStarved, 12, "etcd is starved of CPU",
     "check load, steal time and swap with `top`, etcd's CPU limit, and the disk with "
     "`iostat -x 1`"},
    {Cause::kLinkCut, 13, "the peer network is partitioned",
     "check the network and the firewalls for the peer port in both directions, and the peer "
     "certificates"},
    {Cause::kPeerCertificateExpired, 14, "a peer certificate has expired",
     "renew the certificate in --peer-cert-file; with kubeadm, run `kubeadm certs renew "
     "etcd-peer`"},
    {Cause::kLinkSlow, 15, "the peer network is slow", "check the network between the two members"},
    {Cause::kDefragmenting, 16, "a defragmentation is running",
     "wait for it to finish, and keep the other members running"},
    {Cause::kReceivingSnapshot, 17, "it is receiving the leader's snapshot",
     "wait for it to finish; a restart would start the transfer over"},
    {Cause::kLagging, 18, "it lags behind the leader", ""},
    {Cause::kExpensiveRequests, 19, "clients send expensive reads",
     "search the member's log for \"took too long\""},
    {Cause::kWatchersBehind, 20, "watchers are lagging",
     "look for a client that does not read its events, or that has a saturated connection: `ss -tn "
     "sport = :2379` shows a full Send-Q"},
    {Cause::kWatchersGrow, 21, "a client leaks watchers",
     "look for a client that opens watches and never cancels them"},
    {Cause::kLeasesGrow, 22, "a client leaks leases",
     "list them with `etcdctl lease list`, and look for a client that grants leases and never "
     "revokes them"},
    {Cause::kMemoryLow, 23, "memory is low",
     "look for \"Out of memory\" in `dmesg`, and check etcd's memory limit"},
    {Cause::kDescriptorsLow, 24, "file descriptors are running out",
     "raise etcd's LimitNOFILE, or find the client holding the connections: `ss -tn sport = "
     ":2379`"},
    {Cause::kClockOff, 25, "its clock differs from etcd-warden's",
     "synchronize both hosts with NTP, because the age of backups and the validity of certificates "
     "depend on the clocks"},
    {Cause::kVersionUnsafe, 26, "its version has known data loss bugs",
     "upgrade to the latest patch release, at least 3.4.22 or 3.5.6"},
    {Cause::kNoCompaction, 27, "old revisions are not compacted", ""},
    {Cause::kFreePages, 28, "the database is fragmented", ""},
    {Cause::kDuplicateMember, 29, "several servers share a member ID",
     "they were bootstrapped separately or cloned, and etcd ignores --initial-cluster once it has "
     "data. Choose the server whose data to keep, stop the others, and add them again with empty "
     "data directories"},
    {Cause::kRestarts, 30, "etcd keeps restarting",
     "check the log before the last restart, the liveness probe and the memory limit"},
    {Cause::kWritesStall, 31, "nothing is being committed",
     "the network is probably dropping large packets; check the MTU between the members, and then "
     "their disks"},
    {Cause::kElections, 32, "elections are frequent",
     "check disk latency, CPU and network on the member that keeps losing leadership"},
    {Cause::kLookupFailed, 33, "etcd-warden cannot resolve the host name",
     "check DNS on etcd-warden's host with `getent hosts NAME`; the name of a container or pod "
     "resolves only while it runs"},
    {Cause::kPathBlocked, 34, "etcd is running, but etcd-warden cannot connect to it",
     "check the firewalls and routes between etcd-warden's host and the client port, and etcd's "
     "--listen-client-urls"},
    {Cause::kClientCertificate, 35, "etcd rejects etcd-warden's client certificate",
     "check the expiry and CA of the certificate in tls.cert_file, and renew it"},
    {Cause::kObserverOverloaded, 36, "etcd-warden is overloaded",
     "check the load and swap on etcd-warden's host, and its limits on CPU, memory and open files"},
    {Cause::kRestartUnsafe, 37, "it would not survive a restart",
     "run `doctor` on the member's host, and keep etcd running until the problem is fixed"},
});

}  // namespace

std::span<const CauseEntry> CauseTable() {
  return kCauseTable;
}

int CodeOf(Cause cause) {
  const auto* entry = std::ranges::find(kCauseTable, cause, &CauseEntry::cause);
  return entry == kCauseTable.end() ? kUnspecificCauseCode : entry->code;
}

const char* FirstStepFor(Cause cause) {
  const auto* entry = std::ranges::find(kCauseTable, cause, &CauseEntry::cause);
  return entry == kCauseTable.end() ? "" : entry->first_step;
}

}  // namespace warden::diagnosis
