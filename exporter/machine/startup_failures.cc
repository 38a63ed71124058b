#include "exporter/machine/startup_failures.h"

namespace warden::machine {
namespace {

Remedy ThenRecover(const std::string& first) {
  return {first + ", then run ", {"recover"}};
}

Remedy RecoverData() {
  return {"do not delete any files; run ", {"recover"}, ", which shows its plan first"};
}

const std::vector<StartupFailure> kStartupFailures = {
    {.cause = EndCause::kFlagUnknown,
     .name = "flag-unknown",
     .patterns = {"flag provided but not defined"},
     .meaning = "this etcd version does not support the flag",
     .advice = ThenRecover("remove or replace the flag")},
    {.cause = EndCause::kFlagConflict,
     .name = "flag-conflict",
     .patterns = {"conflicting environment variable"},
     .meaning = "an option is set both as a flag and as an environment variable",
     .advice = ThenRecover("remove one of the two")},
    {.cause = EndCause::kDiskFull,
     .name = "disk-full",
     .patterns = {"no space left on device", "disk quota exceeded"},
     .meaning = "the disk is full",
     .advice = ThenRecover("enlarge the disk or free up space without deleting etcd's files")},
    {.cause = EndCause::kDiskFailed,
     .name = "disk-failed",
     .patterns = {"input/output error", "read-only file system", "structure needs cleaning"},
     .meaning = "the disk is failing or mounted read-only",
     .advice = ThenRecover("check `dmesg` and repair or remount the file system")},
    {.cause = EndCause::kPermissionDenied,
     .name = "permission-denied",
     .patterns = {": permission denied", "error listing data dir"},
     .meaning = "etcd's user is denied access",
     .advice = ThenRecover("fix the owner, mode or SELinux label of this path and its contents")},
    {.cause = EndCause::kAddressMissing,
     .name = "address-missing",
     .patterns = {"bind: cannot assign requested address"},
     .meaning = "the host does not have this IP address",
     .advice = ThenRecover("restore the address, or update etcd's URLs and certificates")},
    {.cause = EndCause::kPortInUse,
     .name = "port-in-use",
     .patterns = {"bind: address already in use"},
     .meaning = "the port is taken, or appears twice in etcd's listen URLs",
     .advice = ThenRecover("find the process with `ss -ltnp` and free the port")},
    {.cause = EndCause::kDataInUse,
     .name = "data-in-use",
     .patterns = {"db file is flocked by another process", "another etcd process is using",
                  "file already locked"},
     .meaning = "another process holds the data directory, or the database is slow to open",
     .advice = "check for a second etcd with `pgrep -a etcd`"},
    {.cause = EndCause::kV2Data,
     .name = "v2-data",
     .patterns = {"detected disallowed custom content in v2store", "illegal v2store content",
                  "detected disallowed v2 WAL"},
     .meaning = "the member has v2 API data, which etcd 3.6 and later reject",
     .advice = Remedy("go back to etcd 3.5, and ").Then(kV2DataAdvice)},
    {.cause = EndCause::kVersionMismatch,
     .name = "version-mismatch",
     .patterns = {"cluster cannot be downgraded", "invalid downgrade",
                  "incompatible with current running cluster", ".0\" is not supported"},
     .meaning = "this etcd version does not match the data or the cluster",
     .advice = ThenRecover("install the etcd version that the cluster last ran")},
    {.cause = EndCause::kRolledBack,
     .name = "set-back",
     .patterns = {"tocommit("},
     .meaning = "the member's data was wiped or rolled back",
     .advice = RecoverData(),
     .is_in_data = true},
    {.cause = EndCause::kDatabaseBehind,
     .name = "database-behind",
     .patterns = {"failed to recover v3 backend from snapshot",
                  "failed to find database snapshot file", "recovering backend from snapshot error",
                  "of the backend is missing"},
     .meaning = "the database is missing or older than the latest Raft snapshot",
     .advice = RecoverData(),
     .is_in_data = true},
    {.cause = EndCause::kSnapshotMissing,
     .name = "snapshot-missing",
     .patterns = {"wal: file not found", "wal: snapshot not found"},
     .meaning = "a Raft snapshot (.snap file) or WAL segment is missing or unreadable",
     .advice = RecoverData(),
     .is_in_data = true},
    {.cause = EndCause::kWalCorrupt,
     .name = "wal-corrupt",
     .patterns = {"walpb: crc mismatch", "wal: crc mismatch", "wal: max entry size limit exceeded",
                  "wal: slice bounds out of range", "failed to read WAL", "read wal error",
                  "state.commit"},
     .meaning = "the WAL is corrupt or incomplete",
     .advice = RecoverData(),
     .is_in_data = true},
    {.cause = EndCause::kDatabaseCorrupt,
     .name = "database-corrupt",
     .patterns = {"freepages: failed to get all reachable pages", "Page expected to be",
                  "invalid page type", "unexpected type/flags", "invalid freelist page",
                  "invalid database", "checksum error", "already freed", "file size too small"},
     .meaning = "the database file is corrupt",
     .advice = RecoverData(),
     .is_in_data = true},
    {.cause = EndCause::kMemberRemoved,
     .name = "member-removed",
     .patterns = {"the member has been permanently removed from the cluster"},
     .meaning = "a removed member cannot rejoin with its old data",
     .advice = {"to add it again, see ", {"help", {"members"}}},
     .is_in_data = true},
    {.cause = EndCause::kDataMissing,
     .name = "data-missing",
     .patterns = {"has already been bootstrapped"},
     .meaning = "the cluster knows this member, but its data directory is empty",
     .advice = ThenRecover("check that the data directory is correct and mounted")},
    {.cause = EndCause::kClusterIdMismatch,
     .name = "cluster-id-mismatch",
     .patterns = {"cluster ID mismatch"},
     .meaning = "this member and a peer belong to different clusters",
     .advice = RecoverData(),
     .is_in_data = true},
    {.cause = EndCause::kPeersUnreachable,
     .name = "peers-unreachable",
     .patterns = {"cannot fetch cluster info from peer urls"},
     .meaning = "the member has no data and cannot reach a cluster to join",
     .advice = ThenRecover("check the data directory and the peers in --initial-cluster")},
    {.cause = EndCause::kInitialClusterMismatch,
     .name = "initial-cluster-mismatch",
     .patterns = {"member count is unequal", "error validating peerURLs",
                  "couldn't find local name", "but missing from --initial-",
                  "to match --initial-cluster"},
     .meaning = "--initial-cluster does not match this member or the member list",
     .advice = {"make --initial-cluster agree with --name, the advertised peer URLs and ",
                {"member list"}}},
    {.cause = EndCause::kPeerCertificateRejected,
     .name = "peer-certificate-rejected",
     .patterns = {"x509: certificate has expired", "x509: certificate signed by unknown authority",
                  "x509: certificate is valid for", "remote error: tls:"},
     .meaning = "a peer certificate is expired, untrusted or issued for another address",
     .advice = {"check the clocks and the peer certificates; see ", {"help", {"certificates"}}}},
    {.cause = EndCause::kCertificateUnusable,
     .name = "certificate-unusable",
     .patterns = {"tls: private key", "tls: failed to find", "tls: failed to parse",
                  "KeyFile and CertFile", ".crt: no such file", ".key: no such file",
                  ".pem: no such file"},
     .meaning = "a certificate or key is missing or invalid, or the two do not match",
     .advice = ThenRecover("restore or reissue the certificate and its key")},
    {.cause = EndCause::kUrlInvalid,
     .name = "url-invalid",
     .patterns = {"expected IP in URL for binding", "--advertise-client-urls is required",
                  "URL scheme must be http", "URL address does not have the form"},
     .meaning = "a URL in etcd's settings is missing or invalid",
     .advice = ThenRecover("write the URL as SCHEME://IP:PORT")},
    {.cause = EndCause::kSettingInvalid,
     .name = "setting-invalid",
     .patterns = {"failed to verify flags", "error verifying flags", "for flag -",
                  "invalid boolean value"},
     .meaning = "etcd rejects its settings",
     .advice = ThenRecover("correct the setting")},
    {.cause = EndCause::kOther,
     .name = "other",
     .patterns = {},
     .meaning = "",
     .advice = {"to check the data and preview a repair, run ", {"recover", {"--dry-run"}}}},
};

}  // namespace

std::span<const StartupFailure> StartupFailures() {
  return kStartupFailures;
}

const StartupFailure& FailureOf(EndCause cause) {
  return kStartupFailures.at(static_cast<std::size_t>(cause));
}

std::string_view EndCauseName(EndCause cause) {
  return FailureOf(cause).name;
}

// adapter: etcd has no error codes for these failures.
EndCause ClassifyEnd(std::string_view message) {
  for (const StartupFailure& failure : kStartupFailures) {
    for (const std::string_view pattern : failure.patterns) {
      if (message.find(pattern) != std::string_view::npos) return failure.cause;
    }
  }
  return EndCause::kOther;
}

bool NeedsOperator(EndCause cause) {
  return cause != EndCause::kOther && !FailureOf(cause).is_in_data;
}

Remedy AdviseOnEnd(EndCause cause, const std::string& member) {
  const Remedy& advice = FailureOf(cause).advice;
  if (cause != EndCause::kV2Data || member.empty()) return advice;
  const Invocation replace{
      .command = "member replace", .arguments = {member, "--force"}, .runs_elsewhere = true};
  // This member's data is stale if the others have kept running.
  return advice
      .Then(Remedy(". Deleted keys stay in the WAL, so if the cluster has a quorum, then run ",
                   replace, " on this member's host"))
      .Then(Remedy(". Only if no member is running, ", {"recover", {"--from-member", member}},
                   " rebuilds the cluster without them"));
}

}  // namespace warden::machine
