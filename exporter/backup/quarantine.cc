#include "exporter/backup/quarantine.h"

#include <algorithm>

#include "exporter/backup/changes.h"
#include "exporter/backup/housekeeper.h"
#include "exporter/backup/local_forms.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/stored_file.h"
#include "exporter/snapshot/verify.h"

namespace warden::backup {
namespace {

// Refuses a release if the backup differed from the other members, or if its file is damaged.
Status CheckReleasable(Files& files, const Files::Path& directory, const Manifest& backup,
                       bool has_destinations) {
  if (backup.quarantined.empty()) {
    return {Code::kFailedPrecondition, "backup " + backup.id + " is not in quarantine"};
  }
  if (backup.attestation.verdict == snapshot::Verdict::kMismatch) {
    return {Code::kFailedPrecondition,
            "backup " + backup.id + " is inconsistent with the other members (" +
                backup.quarantined + "), so verifying the file is not enough to release it",
            "take a new backup"};
  }
  // Backups that were quarantined for any other reason were never uploaded.
  const bool may_have_copy = has_destinations && backup.failed_drill();
  const std::string damage = FindDamage(files, directory, backup);
  if (damage.empty()) return {};
  Remedy remedy = "take a new backup";
  if (may_have_copy)
    remedy = {"run ", {"backup fetch", {backup.id}}, " to replace the file with its copy"};
  return {Code::kDataLoss, "backup " + backup.id + " stays in quarantine: " + damage, remedy};
}

}  // namespace

std::string DescribeCorruptAlarm(const etcd::MemberStatus& member) {
  const auto alarm =
      std::ranges::find(member.alarms, etcd::AlarmType::kCorrupt, &etcd::Alarm::type);
  if (alarm == member.alarms.end()) return "";
  return "the CORRUPT alarm is active for member " + FormatId(alarm->member_id);
}

Status PinBeforeCorruption(Files& files, const Files::Path& directory, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary,
                          SummaryCache::Of(files, directory)->Read(Freshness::kFiles));
  const auto is_recent = [&](const Hold& pin) {
    return pin.kind == PinKind::kCorruption &&
           std::chrono::abs(now - pin.since) < std::chrono::days(1);
  };
  for (const Brief& backup : summary->backups) {
    if (std::ranges::any_of(backup.holds, is_recent)) return {};
  }
  const Brief* last_good = FindCurrentBackup(*summary, now);
  if (last_good == nullptr) return {};
  const Hold pin = Hold::Of(PinKind::kCorruption, now, now + std::chrono::weeks(1),
                            "the last good backup before the cluster was found corrupt");
  return Pin(files, directory, last_good->id, pin).status();
}

std::string FindDamage(Files& files, const Files::Path& directory, const Manifest& backup) {
  // The same bytes have passed levels 1 and 2, which are slow to repeat in a compressed file.
  if (backup.verified() && backup.local.form == LocalForm::kCompressed) {
    const auto file = snapshot::OpenStoredFile(files, directory / backup.file);
    const Status checked = file.ok() ? CheckSha256(**file, backup, {}) : file.error();
    return checked.ok() ? "" : checked.message();
  }
  const auto verified = snapshot::VerifyFile(files, directory / backup.file, {});
  if (!verified.ok()) return verified.error().message();
  if (!verified->ok()) return verified->FirstFinding();
  if (verified->sha256 != backup.sha256)
    return "the SHA-256 of the snapshot differs from the manifest";
  return "";
}

Status ReleaseFromQuarantine(Files& files, const Files::Path& directory, const Manifest& backup,
                             const ReleaseOptions& options, const Clock& clock) {
  WARDEN_RETURN_IF_ERROR(CheckReleasable(files, directory, backup, options.has_destinations));
  if (options.is_preview) return {};
  const std::string note = "released from quarantine at " + FormatTime(clock.Now()) + ": " +
                           options.reason + " (it was: " + backup.quarantined + ")";
  bool is_same = false;
  const auto release = [&](Manifest& manifest) {
    is_same = manifest.quarantined == backup.quarantined;
    if (!is_same) return;
    manifest.quarantined.clear();
    manifest.notes.push_back(note);
  };
  WARDEN_ASSIGN_OR_RETURN(const Manifest changed,
                          ChangeManifest(files, directory, backup.id, release));
  if (is_same) return {};
  return {Code::kAborted,
          "backup " + backup.id + " was changed in the meantime: " + changed.quarantined,
          "try again"};
}

}  // namespace warden::backup
