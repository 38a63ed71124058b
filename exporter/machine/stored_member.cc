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

std::string FindOtherDataDir(Files& files, const InstalledEtcd& etcd, const EtcdLog& log) {
  StoredMember own;
  const Status read = ReadSmallBuckets(files, etcd.data_dir, own);
  if (own.has_keys || (!read.ok() && read.code() != Code::kNotFound)) return "";

  std::set<Files::Path> candidates = ListLoggedDataDirs(log);
  candidates.insert({"/var/lib/etcd", "/var/lib/etcd/default", "/var/lib/etcd/default.etcd",
                     etcd.data_dir.parent_path()});
  for (const Files::Path& directory : candidates) {
    const StoredMember other = ReadStoredMember(files, directory, etcd.wal_dir);
    const std::vector<std::string> urls = other.PeerUrls();
    if (other.has_keys && std::ranges::find_first_of(urls, etcd.peer_urls) != urls.end())
      return directory.string();
  }
  return "";
}

std::string FindOtherWalDir(Files& files, const InstalledEtcd& etcd) {
  if (!etcd.wal_dir || ReadIdsIn(files, *etcd.wal_dir).status().code() != Code::kNotFound)
    return "";
  const Files::Path usual = DefaultWalDir(etcd.data_dir);
  return ReadIdsIn(files, usual).ok() ? usual.string() : "";
}

}  // namespace warden::machine
