#include "exporter/machine/host_errors.h"

#include <fmt/core.h>
#include <re2/re2.h>

#include <filesystem>
#include <string>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/writable.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/wal.h"
#include "exporter/machine/processes.h"
#include "exporter/machine/setting.h"

namespace warden::machine {
namespace {

Status HostError(std::string cause, Remedy remedy) {
  return {Code::kFailedPrecondition, std::move(cause), std::move(remedy)};
}

std::string AdviseChown(const FileOwner& owner, const Files::Path& path) {
  return fmt::format("run `sudo chown -R {}:{} {}` there", owner.user, owner.group,
                     ShellWord(path.string()));
}

Status CheckOwnership(const InstalledEtcd& etcd) {
  if (!etcd.owner) return {};
  const Files::Path wal = etcd.wal_dir.value_or(etcd.data_dir / "member/wal");
  const Files::Path database = datadir::DatabaseIn(etcd.data_dir);
  std::vector<Files::Path> written = {database, database.parent_path(), wal};
  std::error_code ignored;  // what cannot be listed is not checked
  for (const auto& entry : std::filesystem::directory_iterator(wal, ignored)) {
    if (datadir::IsWalFile(entry.path().string())) written.push_back(entry.path());
  }
  for (const Files::Path& path : written) {
    if (!IsUnwritableBy(path, etcd.owner->user)) continue;
    return HostError(
        "etcd cannot write " + path.string(),
        AdviseChown(*etcd.owner, datadir::IsWithin(path, etcd.data_dir) ? etcd.data_dir : wal));
  }
  return {};
}

bool IsMissing(Files& files, const Files::Path& path) {
  return path.is_absolute() && files.Owner(path).status().code() == Code::kNotFound;
}

Status CheckTlsFile(Files& files, const InstalledEtcd& etcd, const std::string& flag) {
  const char* urls = flag.starts_with("peer-") ? "listen-peer-urls" : "listen-client-urls";
  const Files::Path path = etcd.settings.Get(flag);
  if (!path.is_absolute() || etcd.settings.Get(urls).find("https://") == std::string::npos)
    return {};
  const std::string file =
      fmt::format("{} ({})", path.string(), LocateSetting(files, etcd, flag).Place());
  if (IsMissing(files, path)) return HostError(file + " does not exist", "restore or reissue it");
  if (!etcd.owner || !IsUnreadableBy(path, etcd.owner->user)) return {};
  return HostError("etcd cannot read " + file, AdviseChown(*etcd.owner, path));
}

// A limit applies only once systemd has reloaded the unit, so etcd can be above it until then.
Status CheckMemoryLimit(Files& files, const InstalledEtcd& etcd) {
  const Setting limit = LocateUnitSetting(files, etcd, "MemoryMax");
  std::uint64_t bytes = 0;
  std::string unit;
  if (!RE2::FullMatch(limit.value, R"((\d{1,12})([KMG]?))", &bytes, &unit)) return {};
  if (!unit.empty()) bytes <<= 10 * (std::string_view("KMG").find(unit) + 1);

  const EditedTexts none;
  const Files::Path binary = FindRunningBinary({files, none}, etcd.data_dir);
  if (binary.empty()) return {};
  const Result<std::string> status = files.ReadAll(binary.parent_path() / "status", 1 << 16);
  std::uint64_t used_kib = 0;
  // adapter: this is the format of /proc/PID/status.
  if (!status.ok() || !RE2::PartialMatch(*status, R"(RssAnon:\s*(\d+) kB)", &used_kib)) return {};
  if (used_kib * 1024 <= bytes) return {};
  return HostError(fmt::format("{} is {}, but etcd uses {}", limit.Place(), limit.value,
                               FormatBytes(used_kib * 1024)),
                   "raise the limit");
}

}  // namespace

Status CheckNotReadOnly(const Files::Path& directory) {
  if (!IsOnReadOnlyDisk(directory)) return {};
  return HostError("the disk of " + directory.string() + " is read-only",
                   "check it, and mount it for writing");
}

Status CheckDataAccess(const InstalledEtcd& etcd) {
  WARDEN_RETURN_IF_ERROR(CheckNotReadOnly(etcd.data_dir));
  WARDEN_RETURN_IF_ERROR(CheckNotReadOnly(etcd.wal_dir.value_or(etcd.data_dir / "member/wal")));
  return CheckOwnership(etcd);
}

std::vector<Status> FindHostErrors(Files& files, const InstalledEtcd& etcd) {
  // A read-only disk is left out, because the daemon's sandbox makes every disk look like one.
  std::vector<Status> errors = {CheckOwnership(etcd)};
  // A container has other paths and limits.
  if (!etcd.program.empty()) {
    if (IsMissing(files, etcd.program))
      errors.push_back(HostError(etcd.program.string() + " does not exist", "install etcd again"));
    for (const char* flag : {"cert-file", "key-file", "trusted-ca-file"}) {
      errors.push_back(CheckTlsFile(files, etcd, flag));
      errors.push_back(CheckTlsFile(files, etcd, std::string("peer-") + flag));
    }
    errors.push_back(CheckMemoryLimit(files, etcd));
  }
  std::erase_if(errors, [](const Status& each) { return each.ok(); });
  return errors;
}

}  // namespace warden::machine
