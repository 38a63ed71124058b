#include "exporter/setup/installation.h"

#include <filesystem>
#include <span>
#include <system_error>
#include <utility>

#include "exporter/base/process.h"
#include "exporter/machine/installed.h"
#include "exporter/setup/shipped.h"

namespace warden::setup {
namespace {

Status SetMode(const Files::Path& path, unsigned mode) {
  std::error_code error;
  std::filesystem::permissions(path, static_cast<std::filesystem::perms>(mode), error);
  if (!error) return {};
  return {Code::kUnknown, "set the permissions of " + path.string() + ": " + error.message()};
}

Result<FileOwner> AddServiceUser(Files& files, const Deadline& deadline) {
  if (const auto owner = machine::FindAccount(files, kServiceUser, "")) return *owner;
  std::string_view input = ServiceUser();
  Command command;
  command.argv = {"systemd-sysusers", "-"};
  command.source = [&input]() -> Result<std::span<const std::byte>> {
    const std::string_view all = std::exchange(input, {});
    return std::as_bytes(std::span(all));
  };
  const Result<Ended> ended = RunProgram(command, deadline);
  if (const auto owner = machine::FindAccount(files, kServiceUser, "")) return *owner;
  return Status(Code::kUnknown,
                "cannot add the user of the service: " +
                    (ended.ok() ? ended->ToStatus() : ended.error()).message() +
                    "; run `useradd --system --user-group etcd-warden`, and then `init` again");
}

// A directory that exists keeps its owner and its permissions.
Status MakeDirectory(Files& files, const Files::Path& path, unsigned mode,
                     const std::optional<FileOwner>& owner) {
  if (files.Stat(path).ok()) return {};
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(path));
  WARDEN_RETURN_IF_ERROR(SetMode(path, mode));
  return owner ? files.ChangeOwner(path, *owner) : Status();
}

// `readers` has the group of the service, if there is a service.
Status WriteNewFile(Files& files, const NewFile& file, const std::optional<FileOwner>& readers) {
  using Kind = NewFile::Kind;
  const bool is_private = file.kind == Kind::kPrivate || file.kind == Kind::kSecret;
  const Files::Path partial = file.path.string() + std::string(kPartialSuffix);
  WARDEN_RETURN_IF_ERROR(MakeDirectory(files, file.path.parent_path(), 0755, std::nullopt));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(files, partial, file.content));
  if (is_private && readers) WARDEN_RETURN_IF_ERROR(files.ChangeOwner(partial, *readers));
  const unsigned private_mode = readers ? 0640 : 0600;
  const unsigned public_mode = file.kind == Kind::kProgram ? 0755 : 0644;
  if (file.kind != Kind::kKept)
    WARDEN_RETURN_IF_ERROR(SetMode(partial, is_private ? private_mode : public_mode));
  WARDEN_RETURN_IF_ERROR(files.RenameNew(partial, file.path));
  return files.SyncDirectory(file.path.parent_path());
}

}  // namespace

Status Install(Files& files, const Installation& installation, const Deadline& deadline) {
  const Files::Path& config_file = installation.config_file;
  std::optional<FileOwner> service;
  std::optional<FileOwner> readers;
  if (installation.has_service) {
    WARDEN_ASSIGN_OR_RETURN(service, AddServiceUser(files, deadline));
    readers = FileOwner{.user = 0, .group = service->group};
  }
  WARDEN_RETURN_IF_ERROR(MakeDirectory(files, config_file.parent_path(), 0750, readers));
  for (const Files::Path& directory : installation.data_directories) {
    WARDEN_RETURN_IF_ERROR(MakeDirectory(files, directory, 0700, service));
  }
  for (const NewFile& file : installation.files) {
    if (file.path == config_file && installation.replaces_sample) {
      WARDEN_RETURN_IF_ERROR(files.RenameNew(config_file, config_file.string() + ".sample"));
    }
    if (!file.exists) WARDEN_RETURN_IF_ERROR(WriteNewFile(files, file, readers));
  }
  if (!installation.has_service) return {};
  Command reload;
  reload.argv = {"systemctl", "daemon-reload"};
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, RunProgram(reload, deadline));
  return ended.ToStatus();
}

}  // namespace warden::setup
