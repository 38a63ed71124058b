#include <span>

#include "exporter/backup/local_forms.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

constexpr std::size_t kRows = 8;
constexpr std::size_t kRowsAlone = 40;

Html Hidden(std::string_view name, const std::string& value) {
  return Tag("input", {{"type", "hidden"}, {"name", std::string(name)}, {"value", value}}, {});
}

Html Form(std::string_view action, const Html& content) {
  return Tag("form", {{"method", "post"}, {"action", "actions/" + std::string(action)}}, content);
}

Html TakeForm(const Cluster& cluster, const Reader& reader) {
  if (!reader.may_act) return {};
  return Form(kTake, Hidden("cluster", cluster.name) + Hidden("token", reader.take_token) +
                         Tag("button", {{"type", "submit"}, {"id", "take-" + cluster.name}},
                             "Take a backup of " + cluster.name));
}

Html Options(std::initializer_list<std::pair<std::string_view, std::string_view>> options) {
  Html html;
  for (const auto& [value, text] : options) {
    html += Tag("option", {{"value", std::string(value)}}, text);
  }
  return html;
}

// The forms to pin and unpin one backup. They open in the row of the backup.
Html PinForm(const Cluster& cluster, const backup::Brief& backup, const Reader& reader) {
  const std::string id = cluster.name + "-" + backup.id;
  const Html which = Hidden("cluster", cluster.name) + Hidden("backup", backup.id);
  Html unpin;
  if (backup.pinned(cluster.backups->at)) {
    unpin =
        Form(kUnpin, which + Hidden("token", reader.unpin_token) +
                         Tag("button",
                             {{"type", "submit"},
                              {"aria-label", "Unpin the backup of " + Absolute(backup.created)}},
                             "Unpin"));
  }
  const Html fields =
      Tag("label", {{"for", "reason-" + id}}, "Reason") +
      Tag("input",
          {{"id", "reason-" + id},
           {"name", "reason"},
           {"maxlength", "200"},
           {"autocomplete", "off"}},
          {}) +
      Tag("label", {{"for", "for-" + id}}, "Duration") +
      Tag("select", {{"id", "for-" + id}, {"name", "for"}},
          Options({{"", "no expiry"}, {"7d", "a week"}, {"30d", "30 days"}, {"1y", "a year"}})) +
      Tag("button", {{"type", "submit"}}, "Pin");
  return unpin + Details("pin-" + id, "Pin",
                         Form(kPin, which + Hidden("token", reader.pin_token) + fields),
                         "Pin the backup of " + Absolute(backup.created));
}

Html ProofOf(const backup::Brief& backup) {
  if (!backup.quarantined.empty()) {
    return Mark("bad", "quarantined") + Tag("span", {{"class", "sub"}}, backup.quarantined);
  }
  Html mark = Mark("warn", "checksum only");
  if (backup.verification_level == 2) mark = Mark("note", "file only");
  if (backup.verification_level > 2) mark = Mark("ok", "by quorum");
  return Tag("span", {{"title", backup.attestation}}, mark);
}

Html HoldsOf(const backup::Brief& backup, WallTime now) {
  Html html;
  for (const backup::Hold& hold : backup.ActiveHolds(now)) {
    Html text = hold.by == "manual" ? "manually" : "by " + hold.by;
    if (hold.until) text += ", ends " + RelativeTime(*hold.until, now);
    if (!hold.reason.empty()) text += ": " + hold.reason;
    html += Tag("span", {{"class", "sub"}}, text);
  }
  return !backup.pinned(now) ? Html("") : Mark("pin", "pinned") + html;
}

Html SizeAndFormOf(const backup::Brief& backup) {
  Html size = FormatBytes(backup.size_bytes);
  if (backup.local.form == backup::LocalForm::kPlain) return size;
  return size + " " + Tag("span", {{"class", "sub"}}, backup::FormName(backup.local.form));
}

Html BackupTable(const Cluster& cluster, std::span<const backup::Brief> backups,
                 const Reader& reader) {
  Table table{.id = "backups-" + cluster.name,
              .caption = "Recent backups for " + cluster.name,
              .columns = {{"Completed"},
                          {"Verified"},
                          {"Size", Column::Kind::kNumber},
                          {"Class"},
                          {"Trigger"},
                          {"Revision", Column::Kind::kNumber},
                          {"Copies"},
                          {"Pinned"}}};
  if (reader.may_act) table.columns.push_back({"Action"});
  Html rows;
  for (const backup::Brief& backup : backups) {
    const std::vector<std::string> copies = cluster.backups->CopiesOf(backup.id);
    const Html cells[] = {ProofOf(backup),
                          SizeAndFormOf(backup),
                          backup.backup_class,
                          backup.asked_by,
                          backup.revision ? std::to_string(*backup.revision) : "unknown",
                          copies.empty() ? "none" : Join(copies, ", "),
                          HoldsOf(backup, reader.now)};
    Html row = HeadCell(FullTime(backup.created, reader.now) +
                        Tag("span", {{"class", "sub id"}}, backup.id));
    std::size_t place = 0;
    for (const Html& cell : cells) row += Cell(table.columns[++place], cell);
    if (reader.may_act) {
      row += Cell(table.columns.back(), PinForm(cluster, backup, reader));
    }
    rows += Tag("tr", {{"id", "backup-" + cluster.name + "-" + backup.id}, {"role", "row"}}, row);
  }
  return MakeTable(table, rows);
}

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
    text += " " + (copies.size() == 1 ? "1 copy" : std::to_string(copies.size()) + " copies");
    if (const auto newest = each.NewestCopy()) text += ", latest " + RelativeTime(*newest, now);
    if (each.pending > 0) text += ", " + std::to_string(each.pending) + " pending";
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

Html WhenSaved(const Backups& backups, WallTime now) {
  if (!backups.unreadable.empty()) return "unknown: cannot read the backup directory";
  if (!backups.saved && !backups.saved_elsewhere) return Mark("bad", "never");
  return SavedTimes(backups, now);
}

Html ArchiveOf(const Backups& backups, WallTime now) {
  const archive::Standing& archive = *backups.archive;
  const Html state = archive.is_following ? Mark("ok", "recording") : Mark("bad", "not recording");
  const std::optional<WallTime> until = archive::RestorableUntil(archive);
  if (!until) return state + " no recovery window yet";
  Html text = state + " recovery window: " + RelativeTime(archive.kept->spans.back().from, now) +
              " to " + RelativeTime(*until, now);
  if (!archive.trouble.empty()) text += Tag("span", {{"class", "sub"}}, archive.trouble);
  for (const auto& [name, covered] : backups.archive_copied) {
    const Html there =
        covered ? "complete up to " + RelativeTime(*covered, now) : Html("coverage unknown");
    text += Tag("span", {{"class", "sub"}}, name + ": " + there);
  }
  return text;
}

Html Facts(const Backups& backups, WallTime now) {
  Html facts = Fact("Latest backup", WhenSaved(backups, now));
  if (backups.objective) facts += Fact("Maximum age", FormatDuration(*backups.objective));
  facts += Fact("Next backup",
                backups.next_run ? RelativeTime(*backups.next_run, now) : "not scheduled");
  std::string kept =
      Count(backups.backups().size(), "backup") + ", " + FormatBytes(backups.stored_bytes);
  if (backups.free_bytes) kept += "; " + FormatBytes(*backups.free_bytes) + " free";
  facts += Fact("Local storage", kept);
  if (backups.archive) facts += Fact("Continuous archive", ArchiveOf(backups, now));
  facts += Fact("Copies", backups.destinations.empty() ? "no destination is configured"
                                                       : Destinations(backups, now));
  return Tag("dl", {{"class", "facts"}}, facts);
}

}  // namespace

Html BackupsPart(const Cluster& cluster, const Reader& reader, bool alone) {
  const Backups& backups = *cluster.backups;
  Html html = Tag("div", {{"class", "bar"}}, Tag("h3", "Backups") + TakeForm(cluster, reader)) +
              Facts(backups, reader.now);
  if (backups.backups().empty()) return html;
  html += Timeline(cluster, reader.now);
  const std::span<const backup::Brief> all = backups.backups();
  const std::size_t shown = std::min(all.size(), alone ? kRowsAlone : kRows);
  html += BackupTable(cluster, all.first(shown), reader);
  if (shown < all.size()) {
    const Html more =
        alone
            ? Tag("a", {{"href", "api/v1/backups?cluster=" + EscapeQuery(cluster.name)}}, "as JSON")
            : Tag("a", {{"href", LinkTo(cluster)}}, "see the cluster page");
    html += Tag("p", {{"class", "hint"}},
                Count(all.size() - shown, "older backup") + ": " + more + ".");
  }
  return html;
}

}  // namespace warden::page
