#include "exporter/history/live_snapshot.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <optional>

#include "exporter/backup/queue.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/machine/kubelet_limits.h"
#include "exporter/snapshot/take.h"

namespace warden::history {
namespace {

constexpr const char* kLiveSnapshotPrefix = "etcd-warden-history-";

// The scratch directory usually shares its disk with etcd, and with a kubelet that evicts pods.
config::MinFree ChooseScratchFloor(Files& files) {
  const machine::KubeletLimits kubelet =
      machine::ReadKubeletLimits(files)
          .IgnoreError("the kubelet's defaults then apply")
          .value_or(machine::KubeletLimits())
          .value_or(machine::KubeletLimits{.eviction_percent = 0});
  return {
      .etcd_reserve = true, .percent = kubelet.eviction_percent, .bytes = kubelet.eviction_bytes};
}

}  // namespace

Result<std::unique_ptr<LiveSnapshot>> LiveSnapshot::Take(const etcd::ClusterOptions& cluster,
                                                         const Env& env) {
  auto live = std::make_unique<LiveSnapshot>(env.progress);
  env.progress.Note(
      "no backups are in use, so this reads a snapshot of the live cluster. etcd has old and "
      "deleted values only until its next compaction, which Kubernetes runs every five minutes");
  WARDEN_RETURN_IF_ERROR(live->Receive(cluster, env));
  return live;
}

LiveSnapshot::~LiveSnapshot() {
  if (!is_kept_ && !path_.empty()) files_.Remove(path_).IgnoreError("the next run lists the file");
}

Status LiveSnapshot::Receive(const etcd::ClusterOptions& options, const Env& env) {
  const Files::Path directory = std::filesystem::absolute(ScratchDirectory());
  // If the process is killed, the next run removes the partial file with this directory.
  WARDEN_ASSIGN_OR_RETURN(const auto scratch, TemporaryDirectory::Create(files_, directory));
  WARDEN_ASSIGN_OR_RETURN(const FileOwner owner, files_.Owner(scratch->path()));
  ListEarlier(directory, owner);

  const Files::Path partial = scratch->path() / "snapshot.db";
  const auto cluster = etcd::MakeCluster(options, env.clock);
  // Attestation is off, because hashing stalls the members of a cluster that may be in trouble.
  const snapshot::TakeOutcome outcome =
      snapshot::Take({.env = {.files = files_, .clock = env.clock, .stop = env.stop},
                      .cluster = *cluster,
                      .attest = config::AttestPolicy::kOff,
                      .meter = progress_.Measure("snapshot"),
                      .purpose = disk::Purpose::kSnapshot,
                      .min_free = ChooseScratchFloor(files_)},
                     partial, env.After(std::chrono::hours(1)));
  if (!outcome.taken) {
    const Status& failure = outcome.error.status;
    if (outcome.error.stage != snapshot::FailureStage::kWrite ||
        failure.code() != Code::kResourceExhausted) {
      return failure.AndRemedy("to read backups instead, use --from FILE or --destination URL");
    }
    return {Code::kResourceExhausted,
            fmt::format("a snapshot in {} would leave too little space for etcd and the host",
                        directory.string()),
            {"set TMPDIR to a directory on another disk (after sudo, which resets it), or run ",
             {"snapshot save", {"FILE"}},
             ", which reserves no space, and add --from FILE"}};
  }
  for (const std::string& note : outcome.taken->notes) progress_.Note(note);
  const Files::Path path =
      directory / fmt::format("{}{}.db", kLiveSnapshotPrefix, backup::NewId(env.clock));
  WARDEN_RETURN_IF_ERROR(files_.RenameNew(partial, path));
  path_ = path;
  return {};
}

// A user who repeats a command without --from may have lost the history to a compaction since.
void LiveSnapshot::ListEarlier(const Files::Path& directory, const FileOwner& owner) {
  const auto entries = files_.List(directory).IgnoreError("the list is only advice");
  for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
    if (!entry.is_regular || !entry.name.starts_with(kLiveSnapshotPrefix)) continue;
    // Any user can create such a file in /var/tmp, and it must not be offered for a restore.
    const Result<FileOwner> found = files_.Owner(directory / entry.name);
    if (found.ok() && found->user == owner.user) earlier_.push_back(directory / entry.name);
  }
  if (earlier_.empty()) return;
  std::ranges::sort(earlier_);
  progress_.Note("earlier snapshots may have older history; read one with --from, or delete it: " +
                 Join(earlier_, ", "));
}

void LiveSnapshot::Keep() {
  is_kept_ = true;
  progress_.Note(fmt::format(
      "the snapshot is kept for --from; it has all keys, so delete it after the restore: {}",
      path()));
}

bool LiveSnapshot::KeepIfFew() {
  constexpr std::size_t kKeptMax = 3;
  if (earlier_.size() < kKeptMax) {
    Keep();
  } else {
    progress_.Note("this snapshot is not kept, because there are too many; restore soon");
  }
  return is_kept_;
}

}  // namespace warden::history
