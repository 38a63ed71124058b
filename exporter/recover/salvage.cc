#include "exporter/recover/salvage.h"

#include <algorithm>
#include <span>
#include <utility>

#include "exporter/backup/manifest.h"
#include "exporter/bbolt/meta.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/drill/etcd.h"
#include "exporter/recover/database.h"
#include "exporter/recover/member_data.h"
#include "exporter/salvage/output.h"
#include "exporter/salvage/salvage.h"

namespace warden::recover {
namespace {

using Path = Files::Path;

constexpr Seconds kImageTimeout{120};
constexpr int kSalvageTries = 4;

Status CheckRoomToSalvage(Files& files, const machine::InstalledEtcd& etcd, const Path& scratch) {
  WARDEN_ASSIGN_OR_RETURN(const auto database, files.Stat(datadir::DatabaseIn(etcd.data_dir)));
  std::uint64_t needed = drill::EtcdDiskBytes(database.size_bytes);
  WARDEN_ASSIGN_OR_RETURN(const auto entries, files.List(WalDirectoryOf(etcd)));
  for (const DirectoryEntry& entry : entries) needed += entry.size_bytes;
  return machine::CheckRoom(files, scratch, needed).status();
}

// Keeps a container image mounted for the lifetime of the object.
class MountedImage {
 public:
  MountedImage(const std::string& image, Path directory) : directory_(std::move(directory)) {
    status_ = Ctr({"mount", "--", image, directory_.string()});
  }
  ~MountedImage() {
    Ctr({"unmount", "--rm", directory_.string()}).IgnoreError("the mount may have failed");
  }
  MountedImage(const MountedImage&) = delete;
  MountedImage& operator=(const MountedImage&) = delete;

  const Status& status() const { return status_; }

 private:
  static Status Ctr(std::vector<std::string> words) {
    words.insert(words.begin(), {"ctr", "--namespace", "k8s.io", "images"});
    return machine::ReadOutput(std::move(words), kImageTimeout).status();
  }

  Path directory_;
  Status status_;
};

// Most distributions' settings do not show the etcd version, so it is read from the database.
Result<std::string> FindVersionForLog(const machine::InstalledEtcd& etcd, const Env& env) {
  if (etcd.distribution.empty() || !etcd.program.empty()) {
    return machine::FindBinaryVersion(etcd, env);
  }
  WARDEN_ASSIGN_OR_RETURN(const Database database,
                          Database::Open(env.files, datadir::DatabaseIn(etcd.data_dir)));
  WARDEN_ASSIGN_OR_RETURN(const datadir::Target target,
                          datadir::ParseTarget(database.keys().contents().cluster_version));
  return std::string(datadir::TargetName(target));
}

// The member's own binary, and the one in its image.
std::vector<Path> ListOwnBinaries(const machine::InstalledEtcd& etcd, const Path& scratch,
                                  const Env& env) {
  std::vector<Path> binaries;
  if (!etcd.program.empty()) binaries.push_back(etcd.program);
  if (etcd.image.empty()) return binaries;

  std::error_code error;
  std::filesystem::create_directory(scratch / "image", error);
  const MountedImage image(etcd.image, scratch / "image");
  if (!image.status().ok()) {
    env.progress.Note("cannot extract etcd from its image: " + image.status().message());
  }
  if (std::filesystem::copy_file(scratch / "image/usr/local/bin/etcd", scratch / "etcd",
                                 std::filesystem::copy_options::overwrite_existing, error)) {
    binaries.push_back(scratch / "etcd");
  }
  return binaries;
}

// Returns the newest snapshot that an earlier recovery saved. Backup IDs sort by time.
std::optional<Path> FindNewestSaved(Files& files, const Path& directory) {
  const auto entries = files.List(directory).IgnoreError("the refusal asks for a base");
  if (!entries) return std::nullopt;
  std::optional<Path> newest;
  for (const DirectoryEntry& entry : *entries) {
    const Path path = directory / entry.name;
    const bool is_saved = path.extension() == ".db" && backup::IsId(path.stem().string());
    if (entry.is_regular && is_saved && (!newest || path > *newest)) newest = path;
  }
  return newest;
}

}  // namespace

Result<salvage::Report> SalvageCopy(const Path& data_dir, const Path& snapshot,
                                    Milliseconds timeout, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto is_locked,
                          IfPresent(env.files.IsLocked(datadir::DatabaseIn(data_dir))));
  if (is_locked.value_or(false)) {
    return Refusal("etcd is running on " + data_dir.string(),
                   "to keep this member's data, use --from-member NAME");
  }
  const Path scratch = snapshot.parent_path();
  const auto list_binaries = [&] {
    const auto installed = machine::FindInstalled(env.files, machine::ThisMachine())
                               .IgnoreError("the report says if no etcd was found");
    if (!installed || installed->empty()) return std::vector<Path>();
    return ListOwnBinaries(installed->front(), scratch, env);
  };
  const salvage::Request request{.data_dir = data_dir,
                                 .accepts_short_wal = true,  // the plan lists the risk
                                 .etcd_binaries = list_binaries,
                                 .scratch = scratch,
                                 .timeout = timeout};
  Result<salvage::Report> report = salvage::Salvage(request, snapshot, env);
  if (!report.status().Is(salvage::kNoBase)) return report;
  return report.error().WithRemedy(
      Remedy("try --base or --allow-partial with ",
             {"snapshot salvage", {data_dir.string(), "salvaged.db"}}));
}

Status CopyAsSnapshot(const Path& database, const Path& snapshot, bool is_partial, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto source, env.files.Open(database));
  const auto fill = [&](WritableFile& copy) -> Status {
    std::vector<std::byte> buffer(std::size_t{1} << 20);
    for (std::uint64_t offset = 0;;) {
      WARDEN_ASSIGN_OR_RETURN(const std::size_t count, source->ReadAt(offset, buffer));
      if (count == 0) return {};
      if (offset == 0 && is_partial) {
        const auto label = std::as_bytes(std::span(bbolt::kPartialLabel));
        std::ranges::copy(label, &buffer[bbolt::kLabelOffset]);
      }
      WARDEN_RETURN_IF_ERROR(copy.Append(std::span(buffer).first(count)));
      offset += count;
    }
  };
  return salvage::WriteSnapshot(snapshot, fill, env).status();
}

// The files of a healthy member change all the time, so salvage::Examine cannot read them.
Status SalvageSteps::Check() const {
  WARDEN_RETURN_IF_ERROR(CheckRoomToSalvage(env.files, etcd, scratch));
  WARDEN_ASSIGN_OR_RETURN(const std::string version, FindVersionForLog(etcd, env));
  WARDEN_ASSIGN_OR_RETURN(const datadir::Target target, datadir::ParseTarget(version));
  for (const auto& named : {ListOwnBinaries(etcd, scratch, env), std::vector<Path>()}) {
    const drill::EtcdPrograms binaries = drill::FindEtcdPrograms(named, env.After(timeout), target);
    if (std::ranges::count(binaries.found, target, &drill::EtcdProgram::target) > 0) return {};
  }
  return Refusal("replaying the WAL requires etcd " + version + ", which was not found",
                 "put this etcd into /usr/local/bin");
}

SalvageResult SalvageSteps::Replay(bool is_intact, bool has_base) const {
  salvage::Request request{.data_dir = etcd.data_dir,
                           .wal_dir = etcd.wal_dir,
                           .trusts_database = is_intact,
                           .accepts_short_wal = true,  // the plan lists the risk
                           .etcd_binaries = [&] { return ListOwnBinaries(etcd, scratch, env); },
                           .scratch = scratch,
                           .timeout = timeout};
  if (has_base) request.snapshots = {base()};
  SalvageResult result;
  const auto run = [&] { return salvage::Salvage(request, output(), env, &result.rejected); };
  Result<salvage::Report> report = run();
  // An etcd in a restart loop touches its files on every start.
  for (int tries = 1; report.status().code() == Code::kAborted && tries < kSalvageTries; ++tries) {
    Pause(Milliseconds(300), env.stop);
    report = run();
  }
  // This snapshot may be from a restore that was undone, so it must not veto a usable base.
  const auto newest =
      report.status().Is(salvage::kNoBase) ? FindNewestSaved(env.files, saved) : std::nullopt;
  if (newest) {
    request.snapshots.push_back(*newest);
    report = run();
  }
  result.failure = report.ok() && is_intact ? report->not_replayed : report.status();
  if (result.failure.ok()) result.report = *report;
  return result;
}

}  // namespace warden::recover
