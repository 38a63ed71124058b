#include "exporter/health/overview.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "exporter/archive/shared.h"
#include "exporter/base/act_as_owner.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/health/assess.h"
#include "exporter/host_files/protection.h"

namespace warden::health {
namespace {

std::string DescribeLastDrill(const drill::DrillReceipt* last, WallTime now) {
  if (last == nullptr) return "no restore test has run yet";
  if (last->is_files_only())
    return "the last drill verified the files " + Relative(last->finished, now) +
           ", but found no etcd binary";
  return std::string("the last drill ") + (last->succeeded ? "succeeded " : "failed ") +
         Relative(last->finished, now);
}

std::string SubjectOf(const Finding& finding) {
  if (finding.alert.starts_with("EtcdRestoreDrill")) return "drills";
  if (finding.alert.starts_with("EtcdArchive")) return "archive";
  if (finding.alert.starts_with("EtcdDestination")) return "copies";
  return finding.alert.starts_with("EtcdBackupCopy") ? "copies" : "backups";
}

std::string DescribeCopies(const offsite::DestinationSubject& destination,
                           const backup::SummaryPtr& local, WallTime now) {
  const std::vector<backup::Brief>& copies = destination.copies->backups;
  const bool is_behind =
      local && local->newest_good && destination.copies->Find(local->newest_good->id) == nullptr;
  const std::optional<WallTime> until = destination.RestorableUntil();
  std::string recovery = until ? "recoverable to " + Relative(*until, now) : "no recovery point";
  if (!destination.is_known()) recovery = "recovery point unknown (not listed)";
  if (const std::size_t others = destination.ledger.other_hosts.size(); others > 0)
    recovery += "; shared by " + Count(others + 1, "host");
  return fmt::format("{}: {}, latest {}; {}{}", destination.name, Count(copies.size(), "backup"),
                     Relative(destination.NewestCopy().value_or(copies.front().created), now),
                     recovery, is_behind ? "; the newest backup has not been uploaded" : "");
}

// Extends this host's recovery windows by what the other hosts have archived at a destination.
archive::Kept WithSharedWindows(const archive::ArchiveSubject& subject) {
  archive::Kept kept = *subject.standing.kept;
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

Finding DescribeArchive(const archive::Kept& kept, WallTime now) {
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
  if (kept.unchecked > 0)
    check.found += "; " + Count(kept.unchecked, "older segment") + " not read";
  if (gaps + kept.unchecked == 0) return check;
  check.severity = Severity::kNote;
  check.advice = Remedy("", {"backup ranges"}, " lists all recovery windows and explains the gaps");
  return check;
}

}  // namespace

Remedy AdviseWithRunbook(const Finding& finding) {
  if (finding.alert.empty()) return finding.advice;
  const std::string separator = finding.advice.empty() ? "" : "; ";
  return finding.advice.Then(separator + "see the runbook for " + finding.alert);
}

Findings CheckNewest(const BackupFacts& facts, const std::string& cluster) {
  const backup::SummaryPtr& listing = facts.catalogue.listing;
  const bool is_new = facts.unreadable.code() == Code::kNotFound;
  const bool is_empty = listing && listing->backups.empty() && listing->strangers.empty();
  const bool is_shared =
      std::ranges::any_of(facts.catalogue.jobs, &backup::Job::done_by_another_warden);
  if (is_new || (is_empty && !is_shared)) {
    return {{.severity = Severity::kWarning,
             .subject = "backups",
             .found = "no backup has been taken yet",
             .advice = Remedy("take one: ", {"backup take", {"--cluster", cluster}})}};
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
                      .advice = AdviseWithRunbook(finding)});
  }
  for (const offsite::DestinationSubject& each : facts.destinations) {
    if (each.copies->backups.empty()) continue;
    checks.push_back(
        {.subject = "copies", .found = DescribeCopies(each, listing, facts.catalogue.now)});
  }
  if (facts.archive)
    checks.push_back(DescribeArchive(WithSharedWindows(*facts.archive), facts.catalogue.now));
  if (std::ranges::find(checks, "backups", &Finding::subject) != checks.end()) return checks;
  const Backups& backups = *assessed.backups;
  const std::string when =
      Relative(std::max(backups.saved, backups.saved_elsewhere).value(), facts.catalogue.now);
  if (const auto shared = FindLatestSharedCopy(facts);
      shared && shared >= backups.saved_elsewhere) {
    const WallTime latest = *std::max(shared, backups.saved);
    checks.push_back({.subject = "backups",
                      .found = Count(backups.backups().size(), "backup") +
                               " on this host; the latest of any host was taken " +
                               Relative(latest, facts.catalogue.now)});
    return checks;
  }
  if (backups.saved_elsewhere) {
    checks.push_back(
        {.severity = backups.backups().empty() ? Severity::kNote : Severity::kOk,
         .subject = "backups",
         .found = Count(backups.backups().size(), "backup") +
                  " on this host; another instance reports taking the backup due " + when,
         .advice =
             backups.backups().empty() ? "check on the other host that this backup exists" : ""});
    return checks;
  }
  checks.push_back({.subject = "backups",
                    .found = Count(backups.backups().size(), "backup") + ", latest " + when});
  return checks;
}

Findings SummarizeBackups(const Sources& sources) {
  const config::BackupConfig& config = *sources.config.backup;
  const Result<ActAsOwner> acting = ActAsOwner::Of(config.directory);
  if (!acting.ok()) {
    return {
        {.severity = Severity::kUnknown, .subject = "backups", .found = acting.error().message()}};
  }
  const BackupFacts facts = GatherBackups(sources, ReadDisk(sources));
  Findings checks = CheckNewest(facts, sources.config.name);
  const bool is_known = facts.unreadable.ok() || facts.unreadable.code() == Code::kNotFound;
  if (!is_known) return checks;
  Cluster assessed;
  AddBackups(assessed, facts);
  const WallTime now = facts.catalogue.now;
  Findings lines;
  const auto add = [&](const std::string& subject, const std::vector<std::string>& plain) {
    const std::size_t before = lines.size();
    std::ranges::copy_if(checks, std::back_inserter(lines),
                         [&](const Finding& each) { return each.subject == subject; });
    if (lines.size() > before) return;
    for (const std::string& text : plain) lines.push_back({.subject = subject, .found = text});
  };
  add("backups", {});
  add("archive", {config.archive ? "no recovery point yet" : "disabled"});
  add("copies", {});
  // Once there is a backup, CheckNewest describes each destination that has copies.
  const bool are_described = std::ranges::count(checks, "copies", &Finding::subject) > 0;
  for (const auto& each : facts.destinations) {
    const std::size_t count = each.copies->backups.size();
    if (are_described && (count > 0 || !each.state.error.empty())) continue;
    lines.push_back({.subject = "copies",
                     .found = count == 0 ? each.name + ": no uploads recorded"
                                         : each.name + ": " + Count(count, "backup")});
  }
  if (facts.destinations.empty()) add("copies", {"no destination is configured"});
  add("drills",
      {DescribeLastDrill(assessed.backups ? assessed.backups->LastDrill() : nullptr, now)});
  std::ranges::move(host_files::CheckProtection(sources.config, sources.files, now),
                    std::back_inserter(lines));
  return lines;
}

}  // namespace warden::health
