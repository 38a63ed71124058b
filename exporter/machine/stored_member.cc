#include "exporter/machine/stored_member.h"

#include <algorithm>
#include <set>
#include <span>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/wal.h"
#include "exporter/mvcc/key_space.h"

namespace warden::machine {
namespace {

Files::Path DefaultWalDir(const Files::Path& data_dir) {
  return data_dir / "member" / "wal";
}

Result<datadir::WalIds> ReadIdsIn(Files& files, const Files::Path& wal_dir) {
  WARDEN_ASSIGN_OR_RETURN(const auto entries, files.ListNames(wal_dir));
  for (const DirectoryEntry& entry : entries) {
    if (!datadir::IsWalFile(entry.name)) continue;
    WARDEN_ASSIGN_OR_RETURN(const auto file, files.Open(wal_dir / entry.name));
    std::string head(datadir::kWalHeadBytes, '\0');
    WARDEN_RETURN_IF_ERROR(file->ReadAt(0, std::as_writable_bytes(std::span(head))).status());
    return datadir::ReadWalIds(head);
  }
  return Status(Code::kNotFound, wal_dir.string() + " has no WAL");
}

Status ReadSmallBuckets(Files& files, const Files::Path& data_dir, StoredMember& stored) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, files.Open(datadir::DatabaseIn(data_dir)));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(const auto keys, mvcc::KeySpace::Open(*file, state.size_bytes));
  const mvcc::Contents& contents = keys.contents();
  stored.members = contents.members;
  stored.applied_index = contents.consistent_index.value_or(0);
  stored.cluster_version = contents.cluster_version;
  stored.is_downgrading = contents.downgrade && contents.downgrade->enabled;
  const auto stop_at_first = [&](const mvcc::Entry& /*entry*/) {
    stored.has_keys = true;
    return false;
  };
  return keys.ForEach(stop_at_first, {});
}

// adapter: etcd logs its data directory at startup, and since 3.5 also at shutdown.
std::set<Files::Path> ListLoggedDataDirs(const EtcdLog& log) {
  std::set<Files::Path> directories;
  for (const std::string_view line : log.lines) {
    for (const std::string_view label : {R"("data-dir":")", "etcdserver: data dir = "}) {
      const std::size_t at = line.find(label);
      if (at == line.npos) continue;
      const std::string_view rest = line.substr(at + label.size());
      if (rest.starts_with('/')) directories.emplace(rest.substr(0, rest.find('"')));
    }
  }
  return directories;
}

// The default data directory is NAME.etcd, so a member starts empty when its name changes.
std::set<Files::Path> ListDirsOfOtherNames(Files& files, const InstalledEtcd& etcd) {
  std::set<Files::Path> directories;
  if (etcd.data_dir.filename() != (etcd.name.empty() ? "default" : etcd.name) + ".etcd") return {};
  const Files::Path parent = etcd.data_dir.parent_path();
  const auto entries = files.ListNames(parent).IgnoreError("what is unknown is not compared");
  for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
    if (entry.name.ends_with(".etcd")) directories.insert(parent / entry.name);
  }
  return directories;
}

}  // namespace

StoredMember ReadStoredMember(Files& files, const Files::Path& data_dir,
                              const std::optional<Files::Path>& wal_dir) {
  StoredMember stored;
  if (const auto ids = ReadIdsIn(files, wal_dir.value_or(DefaultWalDir(data_dir))); ids.ok()) {
    stored.id = ids->member_id;
    stored.cluster_id = ids->cluster_id;
  }
  ReadSmallBuckets(files, data_dir, stored).IgnoreError("what is unknown is not compared");
  return stored;
}

std::string FindOtherDataDir(Files& files, const InstalledEtcd& installed, const EtcdLog& log) {
  const InstalledEtcd& etcd = installed.at_next_start();
  StoredMember own;
  const Status read = ReadSmallBuckets(files, etcd.data_dir, own);
  if (!read.ok() && read.code() != Code::kNotFound) return "";

  std::set<Files::Path> candidates = ListDirsOfOtherNames(files, etcd);
  if (!own.has_keys) {
    candidates.merge(ListLoggedDataDirs(log));
    candidates.insert({"/var/lib/etcd", "/var/lib/etcd/default", "/var/lib/etcd/default.etcd",
                       etcd.data_dir.parent_path(), installed.data_dir});
  }
  std::vector<std::string> own_urls = etcd.peer_urls;
  if (own_urls.empty()) own_urls = {"http://localhost:2380"};
  for (const Files::Path& directory : candidates) {
    if (directory == etcd.data_dir) continue;
    const StoredMember other = ReadStoredMember(files, directory, installed.wal_dir);
    const std::vector<std::string> urls = other.PeerUrls();
    // A restore also leaves a directory with a longer history, but creates another cluster.
    const bool is_continued =
        own.has_keys && (other.applied_index <= own.applied_index ||
                         other.cluster_id != ReadStoredMember(files, etcd.data_dir, {}).cluster_id);
    if (other.has_keys && !is_continued && std::ranges::find_first_of(urls, own_urls) != urls.end())
      return directory.string();
  }
  return "";
}

std::string FindOtherWalDir(Files& files, const InstalledEtcd& installed) {
  const InstalledEtcd& etcd = installed.at_next_start();
  const Files::Path usual = DefaultWalDir(etcd.data_dir);
  if (ReadIdsIn(files, etcd.wal_dir.value_or(usual)).status().code() != Code::kNotFound) return "";
  for (const Files::Path& each : {usual, installed.wal_dir.value_or(usual)}) {
    if (ReadIdsIn(files, each).ok()) return each.string();
  }
  return "";
}

}  // namespace warden::machine
