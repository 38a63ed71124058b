#include "exporter/setup/installation.h"

#include <filesystem>
#include <system_error>

#include "exporter/base/act_as_owner.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/doctor/installed_service.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/systemd.h"
#include "exporter/setup/shipped.h"

namespace warden::setup {
namespace {

constexpr Seconds kSystemdTime{60};
constexpr Seconds kServiceRestartTime{200};  // above the unit's stop and start timeouts together

Status SetMode(const Files::Path& path, unsigned mode) {
  std::error_code error;
  std::filesystem::permissions(path, static_cast<std::filesystem::perms>(mode), error);
  if (!error) return {};
  return {Code::kUnknown, "set the permissions of " + path.string() + ": " + error.message()};
}

Result<FileOwner> AddServiceUser(Files& files, const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(auto owner, machine::FindAccount(files, kServiceUser, ""));
  if (owner) return *owner;
  const auto added =
      machine::ReadOutput({"systemd-sysusers", "-"}, kSystemdTime, stop, ServiceUser());
  WARDEN_ASSIGN_OR_RETURN(owner, machine::FindAccount(files, kServiceUser, ""));
  if (owner) return *owner;
  return Status(Code::kUnknown, "cannot add the service user: " + added.status().message(),
                "run `useradd --system --user-group etcd-warden`, and then `init` again");
}

// A directory that exists keeps its owner and its permissions.
Status MakeDirectory(Files& files, const Files::Path& path, unsigned mode,
                     const std::optional<FileOwner>& owner, std::vector<Files::Path>& created) {
  WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, path));
  if (exists || !path.has_relative_path()) return {};
  WARDEN_RETURN_IF_ERROR(MakeDirectory(files, path.parent_path(), 0755, std::nullopt, created));
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(path));
  created.push_back(path);
  WARDEN_RETURN_IF_ERROR(SetMode(path, mode));
  return owner ? files.ChangeOwner(path, *owner) : Status();
}

// `readers` has the group of the service, if there is a service.
Status WriteNewFile(Files& files, const NewFile& file, const std::optional<FileOwner>& readers,
                    std::vector<Files::Path>& created) {
  using Kind = NewFile::Kind;
  const bool is_private = file.kind == Kind::kPrivate || file.kind == Kind::kSecret;
  const Files::Path partial = file.path.string() + std::string(kPartialSuffix);
  WARDEN_RETURN_IF_ERROR(
      MakeDirectory(files, file.path.parent_path(), 0755, std::nullopt, created));
  created.push_back(partial);
  WARDEN_RETURN_IF_ERROR(WriteAtomically(files, partial, file.content));
  if (is_private && readers) WARDEN_RETURN_IF_ERROR(files.ChangeOwner(partial, *readers));
  const unsigned private_mode = readers ? 0640 : 0600;
  const unsigned public_mode = file.kind == Kind::kExecutable ? 0755 : 0644;
  if (file.kind != Kind::kKept)
    WARDEN_RETURN_IF_ERROR(SetMode(partial, is_private ? private_mode : public_mode));
  WARDEN_RETURN_IF_ERROR(files.RenameNew(partial, file.path));
  created.back() = file.path;
  return files.SyncDirectory(file.path.parent_path());
}

// The service may lack access to a file or directory that already existed.
Status CheckServiceReads(Files& files, const Installation& installation, const FileOwner& service) {
  WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                          TemporaryDirectory::Create(files, ScratchDirectory()));
  WARDEN_RETURN_IF_ERROR(files.ChangeOwner(scratch->path(), service));
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(scratch->path()));
  for (const NewFile& file : installation.files) {
    if (file.kind != NewFile::Kind::kPrivate && file.kind != NewFile::Kind::kSecret) continue;
    const Status opened = files.Open(file.path).status();
    if (opened.ok()) continue;
    return {opened.code(), "the service cannot read its files (" + opened.message() + ")",
            std::string("let the group ") + kServiceUser + " read " +
                file.path.parent_path().string() + " and the files in it"};
  }
  return {};
}

Status ReloadSystemd(const std::stop_token& stop) {
  return machine::ReadOutput({"systemctl", "daemon-reload"}, kSystemdTime, stop).status();
}

bool IsServiceActive() {
  return machine::ReadOutput({"systemctl", "is-active", doctor::kServiceName}, kSystemdTime).ok();
}

Files::Path SampleOf(const Installation& installation) {
  return installation.config_file.string() + ".sample";
}

// Fails if the directory has files.
Status RemoveNewDirectory(Files& files, const Files::Path& path) {
  // The test of a destination runs rclone, which creates these in the service's home directory.
  for (const char* leftover : {".config/rclone", ".config"})
    files.RemoveDirectory(path / leftover).IgnoreError("the removal of its parent then fails");
  return files.RemoveDirectory(path);
}

}  // namespace

Status Install(Files& files, const Installation& installation, const std::stop_token& stop,
               std::vector<Files::Path>& created) {
  const Files::Path& config_file = installation.config_file;
  std::optional<FileOwner> service;
  std::optional<FileOwner> readers;
  if (installation.has_service) {
    WARDEN_ASSIGN_OR_RETURN(service, AddServiceUser(files, stop));
    readers = FileOwner{.user = 0, .group = service->group};
  }
  WARDEN_RETURN_IF_ERROR(MakeDirectory(files, config_file.parent_path(), 0750, readers, created));
  for (const Files::Path& directory : installation.data_directories) {
    WARDEN_RETURN_IF_ERROR(MakeDirectory(files, directory, 0700, service, created));
  }
  for (const NewFile& file : installation.files) {
    if (file.path == config_file && installation.replaces_sample) {
      WARDEN_RETURN_IF_ERROR(files.RenameNew(config_file, SampleOf(installation)));
      created.push_back(SampleOf(installation));
    }
    if (!file.exists) WARDEN_RETURN_IF_ERROR(WriteNewFile(files, file, readers, created));
  }
  if (!service) return {};
  WARDEN_RETURN_IF_ERROR(CheckServiceReads(files, installation, *service));
  return ReloadSystemd(stop);
}

Result<bool> RestartRunningService(const Installation& installation, const std::stop_token& stop) {
  if (!installation.has_service || !IsServiceActive()) return false;
  const auto restarted = machine::ReadOutput({"systemctl", "restart", doctor::kServiceName},
                                             kServiceRestartTime, stop);
  if (restarted.ok()) return true;
  return restarted.error()
      .WithContext("the files were written, but the service did not restart")
      .WithRemedy(
          "check `sudo journalctl -u etcd-warden`, then run `sudo systemctl restart etcd-warden`");
}

Status UpdateService(Files& files, const std::vector<NewFile>& drop_ins,
                     const std::stop_token& stop) {
  std::vector<Files::Path> created;
  for (const NewFile& file : drop_ins)
    WARDEN_RETURN_IF_ERROR(WriteNewFile(files, file, std::nullopt, created));
  WARDEN_RETURN_IF_ERROR(ReloadSystemd(stop));
  if (!IsServiceActive()) return {};
  // No restart here: the watcher restarts the service only if that is needed and safe.
  WARDEN_ASSIGN_OR_RETURN(const auto service, doctor::ReadInstalledService(files));
  return machine::ReadOutput({service.binary, doctor::kWatcherCommand, "--detach"}, kSystemdTime)
      .status();
}

Status Uninstall(Files& files, const Installation& installation,
                 const std::vector<Files::Path>& created, const std::stop_token& stop) {
  Status first;
  for (auto path = created.rbegin(); path != created.rend(); ++path) {
    const Result<DirectoryEntry> entry = files.Stat(*path);
    if (entry.status().code() == Code::kNotFound) continue;
    Status removed;
    if (*path == SampleOf(installation)) {
      removed = files.RenameNew(*path, installation.config_file);
    } else {
      // A directory is kept if someone else has added files to it.
      removed = entry.ok() && entry->is_directory ? RemoveNewDirectory(files, *path)
                                                  : files.Remove(*path);
    }
    if (first.ok()) first = removed;
  }
  if (installation.has_service)
    ReloadSystemd(stop).IgnoreError("systemd only warns about a unit whose files are gone");
  return first;
}

}  // namespace warden::setup
