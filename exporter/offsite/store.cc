#include "exporter/offsite/store.h"

#include <algorithm>
#include <tuple>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/locations.h"
#include "exporter/base/record_store.h"
#include "exporter/base/redact.h"

namespace warden::offsite {
namespace {

constexpr std::string_view kFoundName = "found";
constexpr std::string_view kReadName = "read";
constexpr std::string_view kStateName = ".state";
constexpr std::string_view kLedgerName = ".ledger";
constexpr std::size_t kClaimsBytesMax = std::size_t{64} << 20;

using backup::LossReport;

Files::Path LossReportBeside(Files::Path claims) {
  return claims.replace_extension(".lost");
}

void ListIdSet(RecordFields& fields, std::string_view key, std::set<std::string>& ids) {
  std::vector<std::string> list(ids.begin(), ids.end());
  fields(key, list, Presence::kAdded);
  if (fields.from() != nullptr) ids.insert(list.begin(), list.end());
}

}  // namespace

void Claims::ListFields(RecordFields& fields) {
  ListIdSet(fields, "uploaded", uploaded);
  ListIdSet(fields, "adopted", adopted);
  ListIdSet(fields, "expected", expected);
}

void CopyState::ListFields(RecordFields& fields) {
  fields("last_attempt", last_attempt);
  fields("last_success", last_success);
  fields("failures", failures);
  fields("error", error);
  // Earlier versions have stored what rclone said as it was.
  if (fields.from() != nullptr) error = Redact(error);
  fields("remote", remote);
  fields("mount_point", mount_point, Presence::kAdded);
  fields("uncompared", uncompared, Presence::kAdded);
}

DestinationStore::DestinationStore(Files& files, const Files::Path& catalogue,
                                   const std::string& destination)
    : files_(&files),
      directory_(catalogue / backup::kCopiesName / destination),
      claims_file_(catalogue / backup::kClaimsName / (destination + ".json")),
      summary_(backup::SummaryCache::Of(files, directory_, backup::Stored::kCopies)) {}

Result<std::vector<backup::Manifest>> DestinationStore::List() const {
  std::vector<backup::Manifest> copies;
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> ids,
                          ListIds(*files_, directory_, backup::ManifestName(""), backup::IsId));
  for (const std::string& id : ids) {
    WARDEN_ASSIGN_OR_RETURN(auto copy, IfPresent(Find(id)));
    if (copy) copies.push_back(*std::move(copy));
  }
  std::ranges::sort(copies, [](const backup::Manifest& a, const backup::Manifest& b) {
    return std::tie(a.created, a.id) > std::tie(b.created, b.id);
  });
  return copies;
}

Result<std::vector<backup::Brief>> DestinationStore::ListBriefs() const {
  WARDEN_ASSIGN_OR_RETURN(const auto summary, summary_->Read(backup::Freshness::kNames));
  return summary->backups;
}

Result<backup::Manifest> DestinationStore::Find(const std::string& id) const {
  if (backup::IsId(id)) {
    Result<backup::Manifest> copy = backup::ReadManifest(*files_, directory_, id);
    if (copy.ok() && copy->stored) return copy;
    // After an I/O error the record may be intact, and only it can expose a replaced copy.
    const Code code = copy.status().code();
    if (code == Code::kUnknown || code == Code::kPermissionDenied) return copy;
  }
  return Status(Code::kNotFound, "the copy has no record");
}

Status DestinationStore::Record(const backup::Manifest& copy) {
  WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(directory_));
  Status written = backup::WriteManifest(*files_, directory_, copy);
  summary_->Expire();
  return written;
}

Status DestinationStore::RecordText(const std::string& id, std::string_view manifest) {
  WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(directory_ / kReadName));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(*files_, directory_ / kReadName / id, ""));
  Status written = WriteAtomically(*files_, directory_ / backup::ManifestName(id), manifest);
  summary_->Expire();
  return written;
}

Result<Claims> DestinationStore::ReadClaims() const {
  WARDEN_ASSIGN_OR_RETURN(const auto text,
                          IfPresent(files_->ReadAll(claims_file_, kClaimsBytesMax)));
  if (text) {
    auto stored = ParseRecord<Claims>(*text).IgnoreError("a damaged file counts as missing");
    if (stored) return *std::move(stored);
  }
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> ids,
                          ListIds(*files_, directory_, backup::ManifestName(""), backup::IsId));
  Claims claims;
  for (const std::string& id : ids) {
    WARDEN_ASSIGN_OR_RETURN(const bool was_read, Exists(*files_, directory_ / kReadName / id));
    WARDEN_ASSIGN_OR_RETURN(const bool was_found, Exists(*files_, directory_ / kFoundName / id));
    if (!was_read) (was_found ? claims.adopted : claims.uploaded).insert(id);
  }
  return claims;
}

Status DestinationStore::SaveClaims(const Claims& claims) {
  const std::string text = FormatRecord(WriteRecord(claims));
  const Result<std::string> stored = files_->ReadAll(claims_file_, kClaimsBytesMax);
  if (stored.ok() && *stored == text) return {};
  WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(claims_file_.parent_path()));
  return WriteAtomically(*files_, claims_file_, text);
}

Status DestinationStore::Forget(const std::string& id) {
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(*files_, directory_ / kFoundName / id));
  const Status removed = files_->Remove(directory_ / backup::ManifestName(id));
  summary_->Expire();
  if (removed.code() == Code::kNotFound) return {};
  WARDEN_RETURN_IF_ERROR(removed);
  WARDEN_RETURN_IF_ERROR(files_->SyncDirectory(directory_));
  return RemoveIfThere(*files_, directory_ / kReadName / id);
}

CopyState DestinationStore::State() const {
  return LoadRecord<CopyState>(*files_, directory_ / kStateName)
      .IgnoreError("the empty state is not up()")
      .value_or(CopyState());
}

Status DestinationStore::SaveState(const CopyState& state) {
  WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(directory_));
  return SaveRecord(*files_, directory_ / kStateName, state);
}

Ledger DestinationStore::ReadLedger() const {
  auto ledger =
      LoadRecord<Ledger>(*files_, directory_ / kLedgerName)
          .IgnoreError("with an empty ledger, the copies are unchecked and a check is due");
  if (ledger) return *std::move(ledger);
  const auto report = LoadRecord<LossReport>(*files_, LossReportBeside(claims_file_))
                          .IgnoreError("it exists only after a loss");
  return {.lost = report.value_or(LossReport()).lost};
}

Status DestinationStore::SaveLedger(const Ledger& ledger) {
  const Files::Path report = LossReportBeside(claims_file_);
  if (ledger.lost.empty()) {
    WARDEN_RETURN_IF_ERROR(RemoveIfThere(*files_, report));
  } else {
    WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(report.parent_path()));
    WARDEN_RETURN_IF_ERROR(SaveRecord(*files_, report, LossReport{ledger.lost}));
  }
  WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(directory_));
  return SaveRecord(*files_, directory_ / kLedgerName, ledger);
}

Result<std::unique_ptr<FileLock>> DestinationStore::Lock() {
  WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(directory_));
  const Files::Path path = directory_ / backup::kLockName;
  auto lock = files_->Lock(path);
  if (lock.status().code() != Code::kFailedPrecondition) return lock;
  return Status(Code::kFailedPrecondition,
                "another process is copying to this destination and holds " + path.string(),
                "try again later");
}

}  // namespace warden::offsite
