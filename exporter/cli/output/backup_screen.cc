#include "exporter/cli/output/backup_screen.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "exporter/backup/local_forms.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/output/screen.h"

namespace warden::cli {
namespace {

constexpr std::size_t kRowsShown = 15;

bool IsManualBackup(const backup::Manifest& backup) {
  const backup::Trigger& trigger = backup.trigger;
  return !backup.is_assembled() && trigger.kind == backup::TriggerKind::kManual &&
         trigger.needed_by.empty() && trigger.by.empty();
}

std::string DescribeCopiesOf(const BackupListing& listing, const std::string& id) {
  if (!listing.copies) return "";
  const auto found = listing.copies->find(id);
  const auto pending = listing.pending.find(id);
  const bool is_pending = pending != listing.pending.end();
  if (found != listing.copies->end()) {
    return Join(found->second, ",") +
           (is_pending ? " (pending: " + Join(pending->second, ",") + ")" : "");
  }
  if (is_pending) return "pending";
  return listing.unknown_destinations.empty() ? "none" : "UNKNOWN";
}

Row ToBackupRow(const Console& console, const BackupListing& listing,
                const backup::Manifest& backup, WallTime now) {
  std::string verification = "file only";
  if (backup.verification_level >= static_cast<int>(snapshot::Level::kAttested)) {
    verification = "by quorum";
  } else if (backup.verification_level < static_cast<int>(snapshot::Level::kMeaning)) {
    verification = "checksum only";
  }
  if (!backup.quarantined.empty()) verification = "QUARANTINED";
  return {console.is_verbose ? backup.id : ShortId(backup.id),
          FormatTime(backup.created),
          FormatBytes(backup.stored ? backup.stored->size_bytes : backup.size_bytes),
          backup.local.form == backup::LocalForm::kPlain ? "" : backup::FormName(backup.local.form),
          verification,
          DescribeCopiesOf(listing, backup.id),
          console.is_verbose ? backup.member_name : "",
          console.is_verbose ? backup.backup_class : "",
          DescribeOrigin(backup),
          IsManualBackup(backup) && !backup.notes.empty() ? backup.notes.front() : "",
          DescribePins(backup, now),
          backup.quarantined};
}

std::string SummarizeListing(const BackupListing& listing, WallTime now) {
  const std::vector<backup::Manifest>& backups = listing.backups;
  std::string text = listing.owner + " has " + Count(backups.size(), "backup");
  const auto newest = std::ranges::find_if(backups, &backup::Manifest::verified);
  text += newest == backups.end()
              ? ", none verified."
              : "; the latest verified backup was taken " + Relative(newest->created, now) + ".";
  const auto quarantined = std::ranges::count_if(
      backups, [](const backup::Manifest& each) { return !each.quarantined.empty(); });
  if (quarantined > 0) text += " QUARANTINED: " + std::to_string(quarantined) + ".";
  if (listing.copies && listing.unknown_destinations.empty()) {
    const bool has_copy = std::ranges::any_of(
        backups, [&](const backup::Manifest& each) { return listing.copies->contains(each.id); });
    if (!has_copy) text += " There are no off-site copies.";
  }
  return text + "\n";
}

// Truncates the table unless the console is verbose. Returns a line that counts the omitted rows.
std::string KeepFirstRows(const Console& console, Table& table, const std::string& noun) {
  if (console.is_verbose || table.rows.size() <= kRowsShown) return "";
  const std::size_t more = table.rows.size() - kRowsShown;
  table.rows.resize(kRowsShown);
  return "\n--verbose also lists " + Count(more, "older " + noun) + ".\n";
}

// Explains the terms of the rows that are shown.
std::string FormatBackupLegend(const Console& console, const BackupListing& listing,
                               std::size_t rows) {
  const auto is_for_archive = [](const backup::Manifest& each) {
    return each.trigger.needed_by == backup::kArchiveNeed;
  };
  std::string text;
  if (std::ranges::any_of(std::span(listing.backups).first(rows), is_for_archive))
    text += "\"for the archive\": taken automatically as a base for point-in-time recovery.\n";
  if (console.is_verbose) text += "CLASS selects the retention rules that apply to a backup.\n";
  return text.empty() ? "" : "\n" + text;
}

std::string DescribeDrilledBackup(const drill::DrillReceipt& report) {
  if (report.backup_id.empty()) return "a backup";
  const std::string name = "backup " + ShortId(report.backup_id);
  return report.destination.empty() ? name : name + " from " + report.destination;
}

std::string SummarizeDrill(const drill::DrillReceipt& report) {
  if (report.failed()) return "Drill of " + DescribeDrilledBackup(report) + " FAILED.";
  if (report.is_files_only()) {
    return "The files of " + DescribeDrilledBackup(report) +
           " are intact, but starting etcd was NOT TESTED.";
  }
  std::string text = "Drill passed: restored " + DescribeDrilledBackup(report);
  const bool has_replayed = std::ranges::any_of(
      report.steps, [](const Finding& step) { return step.subject == "archive"; });
  if (has_replayed && report.revision) {
    text += fmt::format(" plus archived changes to revision {}", *report.revision);
  }
  if (report.restore_duration) text += " in " + Elapsed(*report.restore_duration);
  text += ".\netcd " + report.etcd_version + " started";
  if (report.keys) text += " with " + Count(*report.keys, "key");
  if (report.hash_compared.value_or(false)) return text + " and a matching hash.";
  return text + ". The hash was not compared: " + report.hash_not_compared_reason + ".";
}

}  // namespace

std::string ShortId(const std::string& id) {
  return backup::IsId(id) ? id.substr(id.find('-') + 1) : id;
}

std::string DescribeChecks(int level, const snapshot::Attestation& attestation) {
  if (level >= static_cast<int>(snapshot::Level::kAttested)) {
    return attestation.voters == 1 ? "hash verified by the only member"
                                   : "hash verified by a quorum";
  }
  if (level < static_cast<int>(snapshot::Level::kMeaning)) return "its records were not checked";
  if (attestation.voters == 1) return "integrity verified (no other member to compare with)";
  return "all records are valid, but the hash was not verified by a quorum";
}

std::string DescribeOrigin(const backup::Manifest& backup) {
  if (backup.is_assembled()) return "assembled";
  return IsManualBackup(backup) ? "manual" : backup.trigger.Describe();
}

std::string DescribePins(const backup::Manifest& backup, WallTime now) {
  std::vector<std::string> pins;
  for (const backup::Hold& pin : backup.holds) {
    if (!pin.IsActive(now)) continue;
    if (!pin.reason.empty()) {
      pins.push_back(pin.reason);
    } else if (pin.by != "manual") {
      pins.push_back("by " + pin.by);
    } else {
      pins.push_back(pin.until ? "until " + FormatTime(*pin.until) : "indefinitely");
    }
  }
  return Join(pins, "; ");
}

std::string FormatBackupList(const Console& console, const BackupListing& listing, WallTime now) {
  std::string notes;
  for (const std::string& note : listing.remarks) notes += note + "\n";
  if (listing.backups.empty()) {
    const char* label = listing.copies ? "To take one: " : "To scan the destination: ";
    return fmt::format("{} has no backups.\n{}\n{}\n", listing.owner, notes,
                       WrapCommand(label, console.printer(listing.if_empty), console.columns));
  }
  Table table{.header = {"ID", "TAKEN", "SIZE", "STORED", "VERIFIED", "COPIES", "MEMBER", "CLASS",
                         "TRIGGER", "NOTE", "PINNED", "ERROR"},
              .rows = {}};
  for (const backup::Manifest& backup : listing.backups) {
    table.rows.push_back(ToBackupRow(console, listing, backup, now));
    // A note widens the table, so STORED may be dropped on a narrow terminal. Otherwise TRIGGER
    // would wrap onto a second line in every row.
    if (IsManualBackup(backup) && !backup.notes.empty() && !console.is_verbose)
      table.optional = {"STORED"};
  }
  const std::string more = KeepFirstRows(console, table, "backup");
  std::string text = SummarizeListing(listing, now);
  for (const std::string& name : listing.unknown_destinations) {
    text += "The copies at " + name + " are UNKNOWN: the local index cannot be read.\n";
  }
  return text + notes + "\n" + FormatColumns(table, console.columns) +
         FormatBackupLegend(console, listing, table.rows.size()) + more;
}

std::string FormatDrill(const Console& console, const drill::DrillReceipt& report) {
  std::string text = SummarizeDrill(report) + "\n";
  if (!report.failed() && !console.is_verbose) return text;
  Table steps{.header = {"STEP", "RESULT", "TOOK", "DETAILS"}, .rows = {}};
  for (const Finding& step : report.steps) {
    steps.rows.push_back(
        {step.subject, step.ok() ? "ok" : "FAILED", Elapsed(step.took), step.found});
  }
  return text + "\n" + FormatColumns(steps, console.columns);
}

std::string FormatDrills(const Console& console, const std::vector<drill::DrillReceipt>& reports,
                         WallTime now) {
  if (reports.empty()) {
    return fmt::format(
        "No drills have run yet.\n\n{}\n",
        WrapCommand("To test a restore: ", console.printer({"drill"}), console.columns));
  }
  const auto describe = [](const drill::DrillReceipt& report) -> std::string {
    if (report.failed()) return "FAILED: " + report.failed_step + ": " + report.error;
    return report.is_files_only() ? "only the files were verified" : "ok";
  };
  Table table{.header = {"ENDED", "BACKUP", "FROM", "ETCD", "RESTORED IN", "RESULT"}, .rows = {}};
  for (const drill::DrillReceipt& each : reports) {
    table.rows.push_back(
        {FormatTime(each.finished), ShortId(each.backup_id), each.destination, each.etcd_version,
         each.restore_duration ? Elapsed(*each.restore_duration) : "", describe(each)});
  }
  const std::string more = KeepFirstRows(console, table, "drill");
  return "The last drill ended " + Relative(reports.front().finished, now) + ": " +
         describe(reports.front()) + ".\n\n" + FormatColumns(table, console.columns) + more;
}

}  // namespace warden::cli
