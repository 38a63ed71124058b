#include "exporter/health/overview.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "exporter/archive/shared.h"
#include "exporter/base/alert_names.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/health/assess.h"

namespace warden::health {
namespace {

std::string SubjectOf(const Finding& finding) {
  if (finding.alert.starts_with("EtcdRestoreDrill")) return "drills";
  if (finding.alert.starts_with("EtcdArchive")) return "archive";
  if (finding.alert.starts_with("EtcdDestination")) return "copies";
  return finding.alert.starts_with("EtcdBackupCopy") ? "copies" : "backups";
}

// Extends this host's recovery windows by what the other hosts have archived at a destination.
archive::Kept WithSharedWindows(const archive::ArchiveSubject& subject) {
  archive::Kept kept = subject.standing.kept.value_or(archive::Kept());
  if (kept.spans.empty()) return kept;
  std::vector<archive::SharedWindow> windows;
  for (const auto& [name, copied] : subject.copies) {
    // A retired host's archive stays for weeks, and the time since then is not a gap.
    std::ranges::copy_if(copied.shared, std::back_inserter(windows),
                         [&](const auto& window) { return window.to >= kept.spans.front().from; });
  }
  if (windows.empty()) return kept;
  for (const archive::Kept::Span& span : kept.spans) windows.push_back({span.from, span.to});
  kept.gaps = 0;
  kept.spans.clear();
  for (const archive::SharedWindow& window : archive::JoinWindows(std::move(windows)))
    kept.spans.push_back({window.from, window.to});
  return kept;
}

// When the newest usable copy at a shared destination was taken.
std::optional<WallTime> FindLatestSharedCopy(const BackupFacts& facts) {
  std::optional<WallTime> latest;
  for (const offsite::DestinationSubject& each : facts.destinations) {
    if (!each.is_known() || each.ledger.other_hosts.empty()) continue;
    latest = std::max(latest, each.ledger.NewestCopyTime(*each.copies, each.latest_plausible));
  }
  return latest;
}

}  // namespace

Remedy AdviseWithRunbook(const Finding& finding) {
  if (finding.alert.empty()) return finding.advice;
  const std::string separator = finding.advice.empty() ? "" : "; ";
  return finding.advice.Then(separator + "see the runbook for " + finding.alert);
}

std::string DescribeCopies(const offsite::DestinationSubject& destination,
                           const backup::SummaryPtr& local, WallTime now) {
  const std::vector<backup::Brief>& copies = destination.copies->backups;
  const bool is_behind =
      local && local->newest_good && destination.copies->Find(local->newest_good->id) == nullptr;
  const std::optional<WallTime> until = destination.RestorableUntil();
  std::string recovery =
      until ? "recoverable to " + Relative(std::min(*until, now), now) : "no recovery point";
  if (!destination.is_known()) recovery = "recovery point unknown (not listed)";
  if (const std::uint64_t others = destination.ledger.running_peers; others > 0)
    recovery += "; shared by " + Count(others + 1, "host");
  return fmt::format("{}: {}, latest {}; {}{}", destination.name, Count(copies.size(), "backup"),
                     Relative(destination.NewestCopy().value_or(copies.front().created), now),
                     recovery, is_behind ? "; the newest backup has not been uploaded" : "");
}

Finding DescribeArchive(const archive::ArchiveSubject& subject, WallTime now) {
  const archive::Kept kept = WithSharedWindows(subject);
  if (kept.spans.empty()) {
    return {.severity = Severity::kWarning,
            .subject = "archive",
            .found = "the archive has no recovery point",
            .advice = "start the daemon to begin archiving"};
  }
  Finding check{.subject = "archive",
                .found = "recovery window: " + Relative(kept.spans.back().from, now) + " to " +
                         Relative(kept.spans.back().to, now)};
  const std::size_t gaps = std::max(kept.gaps, kept.spans.size() - 1);
  if (gaps > 0) check.found += "; " + Count(gaps, "earlier gap");
  // After an interruption, the newest window can be seconds long while hours are restorable.
  if (kept.spans.size() > 1)
    check.found += "; oldest recovery point " + Relative(kept.spans.front().from, now);
  if (kept.unchecked > 0)
    check.found += "; " + Count(kept.unchecked, "older segment") + " not read";
  if (gaps + kept.unchecked == 0) return check;
  check.severity = Severity::kNote;
  check.advice = Remedy("", {"backup ranges"}, " lists all recovery windows and explains the gaps");
  return check;
}

bool HasNoBackupYet(const BackupFacts& facts) {
  if (facts.unreadable.code() == Code::kNotFound) return true;
  const backup::SummaryPtr& listing = facts.catalogue.listing;
  return listing && listing->backups.empty() && listing->strangers.empty() &&
         std::ranges::none_of(facts.catalogue.jobs, &backup::Job::done_by_another_warden);
}

LatestBackup DescribeLatestBackup(const BackupFacts& facts, const Backups& backups) {
  const WallTime now = facts.catalogue.now;
  const std::string count = Count(backups.backups().size(), "backup");
  if (const auto shared = FindLatestSharedCopy(facts);
      shared && shared >= backups.saved_elsewhere) {
    const WallTime latest = std::max(*shared, backups.saved.value_or(*shared));
    return {{.subject = "backups",
             .found = fmt::format("{} on this host; the latest of any host was taken {}", count,
                                  Relative(latest, now))},
            latest};
  }
  const std::string when = Relative(std::max(backups.saved, backups.saved_elsewhere).value(), now);
  if (!backups.saved_elsewhere)
    return {{.subject = "backups", .found = count + ", latest " + when}, backups.saved};
  const bool has_none = backups.backups().empty();
  return {{.severity = has_none ? Severity::kNote : Severity::kOk,
           .subject = "backups",
           .found = count + " on this host; another instance reports taking the backup due " + when,
           .advice = has_none ? "check on the other host that this backup exists" : ""},
          backups.saved};
}

Findings CheckNewest(const BackupFacts& facts, const std::string& cluster) {
  const backup::SummaryPtr& listing = facts.catalogue.listing;
  if (HasNoBackupYet(facts)) {
    return {{.severity = Severity::kWarning,
             .subject = "backups",
             .found = kNoBackupYet,
             .advice = Remedy("take one: ", {"backup take", {"--cluster", cluster}}),
             .alert = alerts::kBackupMissing}};
  }
  Cluster assessed;
  AddBackups(assessed, facts);
  Findings checks = facts.unchecked;
  if (const std::string& error = assessed.backups->drills_unreadable; !error.empty())
    checks.push_back({.severity = Severity::kUnknown, .subject = "drills", .found = error});
  for (const Finding& finding : assessed.findings) {
    checks.push_back({.severity = finding.severity,
                      .subject = SubjectOf(finding),
                      .found = finding.found,
                      .advice = AdviseWithRunbook(finding),
                      .alert = finding.alert});
  }
  for (const offsite::DestinationSubject& each : facts.destinations) {
    if (each.copies->backups.empty()) continue;
    checks.push_back(
        {.subject = "copies", .found = DescribeCopies(each, listing, facts.catalogue.now)});
  }
  if (facts.archive) checks.push_back(DescribeArchive(*facts.archive, facts.catalogue.now));
  if (std::ranges::find(checks, "backups", &Finding::subject) != checks.end()) return checks;
  checks.push_back(DescribeLatestBackup(facts, *assessed.backups).finding);
  return checks;
}

}  // namespace warden::health
