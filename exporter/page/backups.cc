#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

Html Destinations(const Backups& backups, WallTime now) {
  Html items;
  for (const offsite::DestinationSubject& each : backups.destinations) {
    Html text = Tag("b", each.name) + " ";
    if (!each.state.last_attempt) {
      text += Mark("unknown", "no result yet");
    } else {
      text += each.state.up() ? Mark("ok", "ok") : Mark("bad", "failing");
    }
    const std::vector<backup::Brief>& copies = each.copies->backups;
    Html count = copies.size() == 1 ? "1 copy" : std::to_string(copies.size()) + " copies";
    if (const auto newest = each.NewestCopy()) count += ", latest " + RelativeTime(*newest, now);
    if (each.pending > 0) count += ", " + std::to_string(each.pending) + " pending";
    text += Tag("span", {{"class", "sub"}}, count);
    if (const std::optional<WallTime> until = each.RestorableUntil(); until && each.is_known()) {
      text += Tag("span", {{"class", "sub"}},
                  "recoverable to " + RelativeTime(std::min(*until, now), now));
    } else if (!copies.empty()) {
      text += Tag("span", {{"class", "sub"}},
                  each.is_known() ? "no recovery point" : "recovery point unknown");
    }
    items += Tag("li", text);
  }
  return Tag("ul", {{"class", "plain"}}, items);
}

Html ArchiveOf(const Backups& backups, WallTime now) {
  const archive::Standing& archive = *backups.archive;
  const Html state = archive.is_following ? Mark("ok", "recording") : Mark("bad", "not recording");
  const std::optional<WallTime> until = archive::RestorableUntil(archive);
  if (!until) return state + " no recovery window yet";
  Html text = state + Tag("span", {{"class", "sub"}},
                          "recovery window: " + RelativeTime(archive.kept->spans.back().from, now) +
                              " to " + RelativeTime(*until, now));
  if (!archive.trouble.empty()) text += Tag("span", {{"class", "sub"}}, archive.trouble);
  for (const auto& [name, covered] : backups.archive_copied) {
    const Html there =
        covered ? "complete up to " + RelativeTime(*covered, now) : Html("coverage unknown");
    text += Tag("span", {{"class", "sub"}}, name + ": " + there);
  }
  return text;
}

Html NextBackup(const Backups& backups, WallTime now) {
  return backups.next_run ? RelativeTime(*backups.next_run, now) : "not scheduled";
}

Html Facts(const Cluster& cluster, const Backups& backups, const Reader& reader) {
  const WallTime now = reader.now;
  Html latest = BackupsSummary(cluster, reader);
  if (backups.objective) {
    latest += Tag("span", {{"class", "sub"}}, "maximum age " + FormatDuration(*backups.objective));
  }
  Html kept = Count(backups.backups().size(), "backup") + ", " + FormatBytes(backups.stored_bytes);
  if (!backups.unreadable.empty()) kept = "unknown";
  if (backups.free_bytes) {
    kept += Tag("span", {{"class", "sub"}}, FormatBytes(*backups.free_bytes) + " free");
  }
  Html facts = Fact("Latest backup", latest) + Fact("Next backup", NextBackup(backups, now)) +
               Fact("Local storage", kept);
  if (backups.archive) facts += Fact("Continuous archive", ArchiveOf(backups, now));
  facts += Fact("Copies", backups.destinations.empty() ? "no destination is configured"
                                                       : Destinations(backups, now));
  return FactList(facts);
}

// Tells readers without buttons who may take and pin backups.
Html ActionsHint(const Reader& reader) {
  if (reader.may_act) return {};
  return Hint(reader.user.empty()
                  ? "Log in to take and pin backups. Configure users with --web.config.file."
                  : "Only the users in api.operators can take and pin backups on this page.");
}

}  // namespace

Html BackupsSummary(const Cluster& cluster, const Reader& reader) {
  const Backups& backups = *cluster.backups;
  if (!backups.unreadable.empty()) return "unknown: cannot read the backup directory";
  if (!backups.saved && !backups.saved_elsewhere) return Mark("bad", "never");
  return SavedTimes(backups, reader.now);
}

Html BackupsPart(const Cluster& cluster, const Reader& reader) {
  const Backups& backups = *cluster.backups;
  const auto linked = [&](View view, std::string_view term, const Html& description) {
    return Tag("div", Tag("dt", Tag("a", {{"href", LinkTo(cluster, view)}}, term)) +
                          Tag("dd", description));
  };
  Html facts = linked(View::kBackups, "Latest backup", BackupsSummary(cluster, reader)) +
               Fact("Next backup", NextBackup(backups, reader.now)) +
               linked(View::kJobs, "Last job", JobsSummary(cluster, reader)) +
               linked(View::kDrills, "Last drill", DrillsSummary(cluster, reader));
  if (cluster.changes && reader.may_see_keys) {
    facts += linked(View::kKeys, "Deletions", KeysSummary(cluster, reader));
  }
  Html content = FactList(facts);
  if (!backups.backups().empty()) content += Timeline(cluster, reader.now);
  return Panel(Tag("h3", "Backups") + TakeForm(cluster, reader), content);
}

Html BackupsView(const Cluster& cluster, const Reader& reader) {
  const Backups& backups = *cluster.backups;
  Html summary = Facts(cluster, backups, reader);
  if (!backups.backups().empty()) summary += Timeline(cluster, reader.now);
  Html html = Panel(Tag("h2", "Summary") + TakeForm(cluster, reader), summary);
  if (!backups.backups().empty()) {
    const std::string json = "api/v1/backups?cluster=" + EscapeQuery(cluster.name);
    html += Panel(Tag("h2", "Backups on this host") + Tag("a", {{"href", json}}, "JSON"),
                  BackupList(cluster, reader));
  }
  return html + ActionsHint(reader);
}

}  // namespace warden::page
