#include "exporter/offsite/inspect.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/changes.h"
#include "exporter/offsite/hosts.h"
#include "exporter/offsite/mounted.h"
#include "exporter/offsite/rebuild.h"

namespace warden::offsite {
namespace {

// Each read starts rclone processes, so even a small copy uses this much of the budget.
constexpr std::uint64_t kReadBytesMin = std::uint64_t{16} << 20;

Status MissingCopy() {
  return {Code::kDataLoss, "is missing", {}, kCopyMissing};
}

Status CheckIsReadable(const DestinationStore& store, const std::string& id,
                       const config::DestinationConfig& destination, const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const auto record, IfPresent(store.Find(id)));
  Status read = record ? CheckCopy(*record, destination, true, deadline) : Status();
  if (read.ok() || read.code() == Code::kDataLoss) return {};
  if (IsAboutDestination(read.code())) return read;
  return read.WithCode(Code::kPermissionDenied).WithContext("the newest copy cannot be read");
}

}  // namespace

Status CompareWithListing(const backup::Brief& copy, const SizesByName& sizes) {
  const std::string prefix = backup::SnapshotName(copy.id);
  bool has_file = false;
  bool has_size = false;
  for (auto file = sizes.lower_bound(prefix);
       file != sizes.end() && file->first.starts_with(prefix); ++file) {
    has_file = true;
    has_size = has_size || file->second == copy.stored_bytes;
  }
  if (!has_file || !sizes.contains(backup::ManifestName(copy.id))) return MissingCopy();
  return has_size ? Status() : Status(Code::kDataLoss, "has another size");
}

// The comparison needs no key, so a wrong key on this host never makes a good copy look damaged.
Status CheckCopy(const backup::Manifest& record, const config::DestinationConfig& destination,
                 bool reads_file, const Deadline& deadline) {
  const Rclone rclone = MakeRclone(destination);
  const Result<std::string> text =
      rclone.Read(backup::ManifestName(record.id), backup::kManifestBytesMax, deadline);
  if (text.status().code() == Code::kNotFound) return MissingCopy();
  WARDEN_RETURN_IF_ERROR(text.status());
  const Result<backup::Manifest> copy = backup::ParseManifest(*text);
  if (!copy.ok() || DumpJson(backup::ToJson(*copy)) != DumpJson(backup::ToJson(record)))
    return {Code::kDataLoss, "has a damaged manifest"};
  if (!reads_file) return {};
  const backup::StoredForm& stored = record.stored.value();
  const Result<std::string> sha256 = rclone.HashWhole(stored.file, deadline);
  if (sha256.status().code() == Code::kNotFound) return MissingCopy();
  WARDEN_RETURN_IF_ERROR(sha256.status());
  return *sha256 == stored.sha256 ? Status() : Status(Code::kDataLoss, "is damaged");
}

Result<CopyInspection> InspectCopies(const CopySource& source,
                                     const config::DestinationConfig& destination,
                                     const InspectOptions& options, Files& files,
                                     const Deadline& deadline) {
  const DestinationStore store(files, source.directory, destination.name);
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr copies,
                          store.summary().Read(backup::Freshness::kNames));
  CopyInspection inspection{.listed = copies->backups.size(), .last_read = options.after};
  WARDEN_ASSIGN_OR_RETURN(const Claims claims, store.ReadClaims());
  if (copies->backups.empty() && claims.expected.empty()) return inspection;
  WARDEN_RETURN_IF_ERROR(CheckIsMounted(destination, store, files));
  WARDEN_ASSIGN_OR_RETURN(const SizesByName sizes, ListDestination(destination, deadline));
  WARDEN_ASSIGN_OR_RETURN(const HostTable hosts,
                          HostTable::Load(files, source.directory, destination.name));
  const auto is_of_other_host = [&](const std::string& id) {
    if (hosts.others.empty() || claims.uploaded.contains(id)) return false;
    return hosts.FindOther(&HostRecord::uploaded, id) != nullptr || copies->Find(id) == nullptr;
  };
  for (const auto& [name, size] : sizes) {
    const std::string id = IdOfManifest(name);
    if (!id.empty() && !claims.Has(id) && !is_of_other_host(id)) ++inspection.unclaimed;
    // The copier may have made the copy since the records were read.
    if (id.empty() || copies->Find(id) != nullptr || store.Find(id).ok()) continue;
    ++inspection.unknown;
  }
  const auto add_fault = [&](const std::string& id, const Status& fault) {
    if (store.Find(id).status().code() == Code::kNotFound) return;  // retention has just deleted it
    if (fault.Is(kCopyMissing) && !options.is_cache_current && is_of_other_host(id)) return;
    inspection.faults.push_back({id, fault.message(), fault.Is(kCopyMissing)});
  };
  std::vector<const backup::Brief*> present;
  for (const backup::Brief& copy : copies->backups) {
    if (const Status listed = CompareWithListing(copy, sizes); listed.ok()) {
      present.push_back(&copy);
    } else {
      add_fault(copy.id, listed);
    }
  }
  const std::string newest = present.empty() ? "" : present.front()->id;
  bool has_unreadable = false;
  std::ranges::sort(present, {}, [&](const backup::Brief* copy) {
    return std::pair(copy->id <= options.after, copy->id);
  });
  for (const backup::Brief* copy : present) {
    const std::uint64_t bytes = std::max(copy->stored_bytes.value_or(0), kReadBytesMin);
    if (bytes > options.bytes_max - inspection.read_bytes) break;
    inspection.read_bytes += bytes;
    inspection.last_read = copy->id;
    WARDEN_ASSIGN_OR_RETURN(const auto record, IfPresent(store.Find(copy->id)));
    if (!record) continue;
    const Status checked = CheckCopy(*record, destination, true, deadline);
    // One unreadable copy is not an outage: it may be in an archival storage class.
    if (IsAboutDestination(checked.code())) return checked;
    const bool is_read = checked.ok() || checked.code() == Code::kDataLoss;
    inspection.read += is_read ? 1 : 0;
    has_unreadable = has_unreadable || !is_read;
    if (checked.code() == Code::kDataLoss) add_fault(copy->id, checked);
  }
  if (has_unreadable) WARDEN_RETURN_IF_ERROR(CheckIsReadable(store, newest, destination, deadline));
  return inspection;
}

}  // namespace warden::offsite
