#include "exporter/restore/directory.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/datadir/verify_directory.h"
#include "exporter/recovery_point/snapshot_file.h"
#include "exporter/restore/run/snapshot_source.h"

namespace warden::restore {
namespace {

Status WriteVerified(const Plan& plan, const datadir::DirectoryOptions& staged,
                     const Files::Path& identity_file, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(
      const offsite::UnpackedFile file,
      recovery_point::Unpack(env.files, plan.snapshot.file, identity_file, env.progress, env.stop));
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<SnapshotSource> source,
                          SnapshotSource::Open(env.files, file.path(), plan, env.stop));
  const auto write = [&]() -> Status {
    WARDEN_RETURN_IF_ERROR(datadir::WriteDataDirectory(env.files, source->file(), staged, env.stop,
                                                       env.progress.Measure("write the database"))
                               .status);
    return source->CheckDigest();
  };
  WARDEN_ASSIGN_OR_RETURN(
      const datadir::DirectoryVerification verification,
      datadir::VerifyDirectory(
          env.files, source->file(), staged,
          {.stop = env.stop, .known_hash = plan.RestoredFacts().hash, .write = write}));
  if (verification.ok()) return {};
  return {Code::kDataLoss, "the written files are invalid: " + FirstProblem(verification.checks)};
}

Status MoveIntoPlace(Files& files, const datadir::DirectoryLayout& staged,
                     const MemberDirectories& place) {
  if (place.wal_dir) {
    WARDEN_RETURN_IF_ERROR(
        files.RenameNew(staged.wal_file, *place.wal_dir / staged.wal_file.filename()));
    WARDEN_RETURN_IF_ERROR(files.SyncDirectory(*place.wal_dir));
  }
  WARDEN_RETURN_IF_ERROR(files.RenameNew(staged.member, place.data_dir / staged.member.filename()));
  return files.SyncDirectory(place.data_dir);
}

}  // namespace

Status CheckIsEmpty(Files& files, const MemberDirectories& place) {
  for (const Files::Path& directory : place.Paths()) {
    WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.ListNames(directory)));
    if (!entries || entries->empty()) continue;
    return {Code::kAlreadyExists,
            directory.string() + " is not empty",
            {"choose another directory, or use ", {"restore run"}, ", which keeps the old data"}};
  }
  return {};
}

Status CheckAsEtcdutl(const Plan& plan, const EtcdutlFlags& flags) {
  const std::vector<std::string> listed = PeerUrlsOf(plan, flags.name);
  if (listed.empty()) {
    return {Code::kInvalidArgument, "--initial-cluster has no member " + flags.name,
            "specify the name of this member with --name"};
  }
  std::vector<std::string> advertised;
  for (const std::string_view url : Split(flags.peer_urls, ',')) advertised.emplace_back(Trim(url));
  if (!std::ranges::is_permutation(listed, advertised)) {
    return {Code::kInvalidArgument,
            "--initial-cluster has " + flags.name + " at " + Join(listed, ",") +
                ", but its advertised peer URL is " + flags.peer_urls,
            "specify the same URLs with --initial-advertise-peer-urls"};
  }
  if (plan.snapshot.size_bytes != plan.snapshot.database_bytes || flags.skips_hash_check) return {};
  return {Code::kDataLoss, flags.file + " has no SHA-256 at its end",
          "add --skip-hash-check if the file is a copy of member/snap/db"};
}

Status RestoreIntoEmpty(const Plan& plan, const MemberDirectories& place,
                        const Files::Path& identity_file, const Env& env) {
  Files& files = env.files;
  WARDEN_RETURN_IF_ERROR(CheckIsEmpty(files, place));
  // The work is done inside the directories, because they can be mount points.
  const std::string name = "restore-" + plan.id + std::string(kPartialSuffix);
  MemberDirectories staging{.name = place.name, .data_dir = place.data_dir / name, .wal_dir = {}};
  if (place.wal_dir) staging.wal_dir = *place.wal_dir / name;
  std::vector<Files::Path> made;
  for (const Files::Path& directory : place.Paths()) {
    WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, directory));
    if (!exists) made.insert(made.begin(), directory);
  }
  Status status;
  for (const Files::Path& directory : made) {
    if (status.ok()) status = files.MakeDirectories(directory);
  }
  const datadir::DirectoryOptions staged = OptionsOf(plan, place.name, staging);
  if (status.ok()) status = WriteVerified(plan, staged, identity_file, env);
  if (status.ok()) status = MoveIntoPlace(files, datadir::LayoutOf(staged), place);
  for (const Files::Path& directory : staging.Paths())
    files.RemoveTree(directory).IgnoreError("etcd does not read the staging directory");
  if (status.ok()) return status;
  for (const Files::Path& directory : made)
    files.RemoveDirectory(directory).IgnoreError("the first failure is reported");
  return status;
}

}  // namespace warden::restore
