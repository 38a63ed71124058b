#include "exporter/recover/member_data.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <span>
#include <sstream>
#include <utility>

#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/startup_check.h"
#include "exporter/recover/database.h"

namespace warden::recover {
namespace {

constexpr int kReadTries = 5;

std::optional<Nanoseconds> AgeOfNewest(const std::vector<Files::Path>& paths) {
  std::optional<Nanoseconds> age;
  for (const Files::Path& path : paths) {
    std::error_code error;
    const auto modified = std::filesystem::last_write_time(path, error);
    if (error) continue;
    const Nanoseconds own = std::max<Nanoseconds>(std::chrono::file_clock::now() - modified, {});
    age = std::min(age.value_or(own), own);
  }
  return age;
}

mvcc::LogWrites FindWrites(const std::vector<datadir::LogEntry>& entries, std::uint64_t applied,
                           std::uint64_t until) {
  mvcc::LogWrites writes;
  for (const datadir::LogEntry& entry : entries) {
    if (!entry.is_write || entry.index > until) continue;
    writes.last_index = entry.index;
    if (entry.index > applied) ++writes.pending;
  }
  if (writes.last_index == 0) writes.last_index = applied;
  return writes;
}

// etcd creates an empty database in place of a missing one before it panics. That database says
// nothing about the member's revision.
bool IsPlaceholder(const upkeep::MemberFiles& files) {
  const mvcc::Inspection& inspection = files.database.value().inspection.value();
  return files.found.fault == upkeep::Fault::kDamaged && inspection.revision() <= 1 &&
         inspection.contents.consistent_index.value_or(0) == 0;
}

// Returns the mount points in /etc/fstab and in the mount units in /etc/systemd/system.
Result<std::vector<std::string>> ListMountPoints(Files& files) {
  std::vector<std::string> points;
  const auto read = [&](const Files::Path& path) -> Result<std::istringstream> {
    WARDEN_ASSIGN_OR_RETURN(const auto text, IfPresent(files.ReadAll(path, std::size_t{1} << 20)));
    return std::istringstream(text.value_or(""));
  };
  WARDEN_ASSIGN_OR_RETURN(std::istringstream table, read("/etc/fstab"));
  for (std::string line; std::getline(table, line);) {
    std::string device;
    std::string point;
    std::istringstream(line) >> device >> point;
    if (!device.starts_with('#')) points.push_back(point);
  }
  const Files::Path directory = "/etc/systemd/system";
  WARDEN_ASSIGN_OR_RETURN(const auto units, IfPresent(files.ListNames(directory)));
  if (!units) return points;
  for (const DirectoryEntry& entry : *units) {
    if (!entry.name.ends_with(".mount")) continue;
    constexpr std::string_view kWhere = "Where=";
    if (FollowLinks(files, directory / entry.name) == "/dev/null") continue;  // a masked unit
    WARDEN_ASSIGN_OR_RETURN(std::istringstream unit, read(directory / entry.name));
    for (std::string word; unit >> word;) {
      if (word.starts_with(kWhere)) points.push_back(word.substr(kWhere.size()));
    }
  }
  return points;
}

// Also follows a link whose target is missing, as it is on a disk that is not mounted.
Files::Path FollowAllLinks(Files& files, const Files::Path& path) {
  Files::Path followed;
  for (const Files::Path& part : path)
    followed = datadir::Shortest(FollowLinks(files, followed / part));
  return followed;
}

}  // namespace

Result<std::string> FindMissingMount(Files& files, const machine::InstalledEtcd& etcd) {
  const Files::Path data = FollowAllLinks(files, etcd.data_dir / "member");
  const Files::Path log = FollowAllLinks(files, WalDirectoryOf(etcd));
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> points, ListMountPoints(files));
  for (const std::string& point : points) {
    if (!point.starts_with('/') || point == "/") continue;
    const Files::Path mount = datadir::Shortest(point);
    const auto is_on_disk = [&](const Files::Path& path) { return datadir::IsWithin(path, mount); };
    const std::array paths = {etcd.data_dir / "member", WalDirectoryOf(etcd), data, log};
    if (std::ranges::none_of(paths, is_on_disk)) continue;
    WARDEN_ASSIGN_OR_RETURN(const auto is_mounted, IfPresent(files.IsMountPoint(mount)));
    if (!is_mounted.value_or(false)) return mount.string();
  }
  return std::string();
}

Status MemberDataReader::ReadHead() {
  WARDEN_ASSIGN_OR_RETURN(upkeep::WalHead head, upkeep::ReadWalHead(env_.files, etcd_));
  if (head.ids) {
    data_.history.cluster_id = head.ids->cluster_id;
    data_.member_id = head.ids->member_id;
  }
  data_.began_empty = head.began_empty;
  head.files.push_back(datadir::DatabaseIn(etcd_.data_dir));
  data_.age = AgeOfNewest(head.files);
  WARDEN_ASSIGN_OR_RETURN(data_.history.has_v2_keys,
                          datadir::HasV2KeysInSnapFile(env_.files, etcd_.data_dir));
  return {};
}

Status MemberDataReader::Verify(const std::string& version) {
  const auto read = [&] { return upkeep::ReadMemberFiles(env_.files, etcd_, version, env_.stop); };
  Result<upkeep::MemberFiles> found = read();
  // An etcd in a restart loop briefly changes its files on each start.
  for (int tries = 1; found.status().code() == Code::kAborted && tries < kReadTries; ++tries) {
    Pause(Milliseconds(300), env_.stop);
    found = read();
  }
  if (!found.ok()) {
    data_.fault = found.error().message();
    return {};
  }
  const upkeep::Fault fault = found->found.fault;
  data_.fault = found->found.text;
  data_.state = fault == upkeep::Fault::kDataLost ? DataState::kLost : DataState::kDamaged;
  if (fault == upkeep::Fault::kStopped) data_.state = DataState::kIntact;
  if (found->database && found->database->inspection && !IsPlaceholder(*found)) {
    const mvcc::Inspection& inspection = *found->database->inspection;
    data_.history.revision = inspection.revision();
    data_.members = MembersOf(inspection.contents.members);
    SetContents(inspection.contents);
  }
  if (data_.state == DataState::kIntact) {
    SetLog(std::move(found->log));
    return {};
  }
  // An intact WAL counts as a copy of the data, although etcd cannot start on it alone.
  Result<datadir::LogState> log = datadir::ReadLog(env_.files, WalDirectoryOf(etcd_));
  if (log.status().code() == Code::kDataLoss || log.status().code() == Code::kNotFound) return {};
  WARDEN_RETURN_IF_ERROR(log.status());
  if (log->last_index() > data_.history.applied_index) SetLog(*std::move(log));
  return {};
}

void MemberDataReader::AcceptAsWorking(std::int64_t revision) {
  data_.state = DataState::kIntact;
  data_.history.revision = revision;
}

void MemberDataReader::SetContents(const mvcc::Contents& contents) {
  data_.history.member_ids = IdsOf(MembersOf(contents.members));
  data_.history.compacted = contents.compaction().revision;
  data_.history.applied_index = contents.consistent_index;
  data_.history.auth = mvcc::AuthSummary::Of(contents);
}

void MemberDataReader::SetLog(datadir::LogState log) {
  mvcc::HistorySummary& history = data_.history;
  const std::uint64_t applied = history.applied_index.value_or(history.revision ? 0 : log.commit);
  history.log = {.last_term = log.last_term,
                 .last_index = std::max(log.last_index(), applied),
                 .all = FindWrites(log.entries, applied, log.last_index()),
                 .confirmed = FindWrites(log.entries, applied, std::max(log.commit, applied))};
  history.has_v2_keys = history.has_v2_keys || log.last_v2_write > 0;
  entries_ = std::move(log.entries);
}

// This runs after all other copies were read, so a working member never appears to lag them.
void MemberDataReader::ReadWorkingMember() {
  has_read_working_member_ = true;
  const auto database = Database::Open(env_.files, datadir::DatabaseIn(etcd_.data_dir));
  if (database.ok()) SetContents(database->keys().contents());
  data_.history.log.reset();
  Result<datadir::LogState> log = datadir::ReadLog(env_.files, WalDirectoryOf(etcd_));
  if (log.ok()) SetLog(*std::move(log));
}

// A running etcd can reuse a page while it is read, so two consecutive reads must agree.
Result<mvcc::Samples> MemberDataReader::SampleDatabase(
    const std::vector<std::int64_t>& revisions) const {
  const auto read = [&]() -> Result<mvcc::Samples> {
    WARDEN_ASSIGN_OR_RETURN(const Database database,
                            Database::Open(env_.files, datadir::DatabaseIn(etcd_.data_dir)));
    return mvcc::SampleRecords(database.keys(), revisions, env_.stop);
  };
  Result<mvcc::Samples> before = read();
  for (int tries = 0; tries < kReadTries; ++tries) {
    Result<mvcc::Samples> now = read();
    if (before.ok() && now.ok() && WriteRecord(*before) == WriteRecord(*now)) return now;
    before = std::move(now);
  }
  return Status(Code::kAborted, "the database changes while it is read");
}

void MemberDataReader::Sample(const mvcc::SamplePoints& points, bool works) {
  const bool is_unread = data_.state == DataState::kIntact && !data_.history.log;
  if ((works || is_unread) && !has_read_working_member_) ReadWorkingMember();
  mvcc::Samples& samples = data_.history.samples;
  if (data_.history.revision) {
    if (const auto records = SampleDatabase(points.revisions); records.ok()) samples.Add(*records);
  }
  for (const std::uint64_t index : points.indexes) {
    const auto entry = std::ranges::lower_bound(entries_, index, {}, &datadir::LogEntry::index);
    if (entry == entries_.end() || entry->index != index) continue;
    samples.entries.push_back({index, entry->term, entry->crc});
  }
}

}  // namespace warden::recover
