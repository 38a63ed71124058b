// The list of backups: one row each, which expands to its details, commands and forms.
#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "exporter/backup/local_forms.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

Html Hidden(std::string_view name, const std::string& value) {
  return Tag("input", {{"type", "hidden"}, {"name", std::string(name)}, {"value", value}}, {});
}

Html Form(std::string_view action, const Html& content) {
  return Tag("form", {{"method", "post"}, {"action", "actions/" + std::string(action)}}, content);
}

Html Options(std::initializer_list<std::pair<std::string_view, std::string_view>> options) {
  Html html;
  for (const auto& [value, text] : options) {
    html += Tag("option", {{"value", std::string(value)}}, text);
  }
  return html;
}

Html PinForms(const Cluster& cluster, const backup::Brief& backup, const Reader& reader) {
  const std::string id = cluster.name + "-" + backup.id;
  const Html backup_fields = Hidden("cluster", cluster.name) + Hidden("backup", backup.id);
  const Html reason =
      Tag("label", {{"for", "reason-" + id}}, "Reason") + Tag("input",
                                                              {{"id", "reason-" + id},
                                                               {"name", "reason"},
                                                               {"maxlength", "200"},
                                                               {"autocomplete", "off"}},
                                                              {});
  const Html duration =
      Tag("label", {{"for", "for-" + id}}, "Duration") +
      Tag("select", {{"id", "for-" + id}, {"name", "for"}},
          Options({{"", "no expiry"}, {"7d", "a week"}, {"30d", "30 days"}, {"1y", "a year"}}));
  Html forms = Form(kPin, backup_fields + Hidden("token", reader.pin_token) + Tag("div", reason) +
                              Tag("div", duration) + Tag("button", {{"type", "submit"}}, "Pin"));
  if (backup.pinned(cluster.backups->at)) {
    forms += Form(kUnpin, backup_fields + Hidden("token", reader.unpin_token) +
                              Tag("button", {{"type", "submit"}}, "Unpin"));
  }
  return Tag("div", {{"class", "forms"}}, forms);
}

Html VerificationMark(const backup::Brief& backup) {
  if (!backup.quarantined.empty()) return Mark("bad", "quarantined");
  if (backup.verification_level > 2) return Mark("ok", "by quorum");
  return backup.verification_level == 2 ? Mark("note", "file only") : Mark("warn", "checksum only");
}

Html DescribePins(const backup::Brief& backup, WallTime now) {
  Html html;
  for (const backup::Hold& pin : backup.ActiveHolds(now)) {
    Html text = pin.by == "manual" ? "manually" : "by " + pin.by;
    if (pin.until) text += ", ends " + RelativeTime(*pin.until, now);
    if (!pin.reason.empty()) text += ": " + pin.reason;
    html += Tag("div", text);
  }
  return html;
}

std::string DescribeCopies(const Cluster& cluster, const backup::Brief& backup) {
  const std::vector<std::string> copies = cluster.backups->CopiesOf(backup.id);
  return copies.empty() ? "none" : Join(copies, ", ");
}

Html BackupFacts(const Cluster& cluster, const backup::Brief& backup, WallTime now) {
  Html facts = Fact("ID", Tag("code", backup.id)) + Fact("Completed", Absolute(backup.created)) +
               Fact("Revision", backup.revision ? std::to_string(*backup.revision) : "unknown") +
               Fact("Trigger", TriggerLabel(backup.asked_by)) + Fact("Class", backup.backup_class) +
               Fact("Size", FormatBytes(backup.size_bytes)) +
               Fact("Stored", backup::FormName(backup.local.form)) +
               Fact("Copies", DescribeCopies(cluster, backup));
  if (!backup.attestation.empty()) facts += Fact("Quorum check", backup.attestation);
  if (backup.pinned(now)) facts += Fact("Pinned", DescribePins(backup, now));
  return FactList(facts);
}

Html RestoreCommands(const Cluster& cluster, const backup::Brief& backup) {
  if (!backup.quarantined.empty()) {
    return Tag("p", "This backup is quarantined, so restore another one.");
  }
  Html html =
      Tag("p",
          "Restore the cluster to this backup. The command shows what would be lost, and asks "
          "before it changes anything:") +
      CommandBlock({.command = "recover", .arguments = {"--from", backup.id}, .needs_root = true},
                   cluster);
  if (backup.local.form == backup::LocalForm::kOffloaded) {
    html +=
        Hint(WithCode("Only a destination has this snapshot. If the copy is encrypted, add "
                      "`--key-file recovery.key`."));
  }
  return html + Tag("p", "Or test it without touching the cluster:") +
         CommandBlock({"drill", {backup.id}}, cluster);
}

ListRow BackupRow(const Cluster& cluster, const backup::Brief& backup, const Reader& reader) {
  ListRow row{
      .id = "backup-" + cluster.name + "-" + backup.id,
      .cells = {Tag("b", RelativeTime(backup.created, reader.now)), Absolute(backup.created),
                VerificationMark(backup), FormatBytes(backup.size_bytes),
                TriggerLabel(backup.asked_by), DescribeCopies(cluster, backup),
                backup.pinned(reader.now) ? Mark("pin", "pinned") : Html()},
      .remark = backup.quarantined,
      .details = BackupFacts(cluster, backup, reader.now) + RestoreCommands(cluster, backup),
      .is_open = backup.id == reader.backup};
  if (reader.may_act) row.details += PinForms(cluster, backup, reader);
  return row;
}

// Counts from 1. An unknown backup or a page past the end is no error: retention deletes backups.
std::size_t ChoosePage(std::span<const backup::Brief> all, const Reader& reader,
                       std::size_t pages) {
  const auto wanted = std::ranges::find(all, reader.backup, &backup::Brief::id);
  if (wanted == all.end()) return std::clamp<std::size_t>(reader.page_number, 1, pages);
  return static_cast<std::size_t>(wanted - all.begin()) / kBackupsPerPage + 1;
}

Html Pager(const Cluster& cluster, std::size_t number, std::size_t pages) {
  if (pages == 1) return {};
  const auto link = [&](std::size_t target, std::string_view text) {
    return Tag("a", {{"href", fmt::format("{}&page={}", LinkTo(cluster, View::kBackups), target)}},
               text);
  };
  Html html = Tag("span", fmt::format("Page {} of {}", number, pages));
  if (number > 1) html += link(number - 1, "Newer");
  if (number < pages) html += link(number + 1, "Older");
  return Tag("nav", {{"class", "pager"}, {"aria-label", "Pages of backups"}}, html);
}

}  // namespace

Html TakeForm(const Cluster& cluster, const Reader& reader) {
  if (!reader.may_act) return {};
  return Form(kTake, Hidden("cluster", cluster.name) + Hidden("token", reader.take_token) +
                         Tag("button",
                             {{"type", "submit"},
                              {"id", "take-" + cluster.name},
                              {"aria-label", "Take a backup of " + cluster.name}},
                             "Take a backup"));
}

Html BackupLink(const Cluster& cluster, const std::string& id) {
  const std::vector<backup::Brief>& all = cluster.backups->backups();
  if (std::ranges::find(all, id, &backup::Brief::id) == all.end()) return Tag("code", id);
  const std::string href = fmt::format("{}&backup={}#backup-{}-{}", LinkTo(cluster, View::kBackups),
                                       EscapeQuery(id), EscapeQuery(cluster.name), EscapeQuery(id));
  return Tag("a", {{"href", href}}, Tag("code", id));
}

Html BackupList(const Cluster& cluster, const Reader& reader) {
  const std::span<const backup::Brief> all = cluster.backups->backups();
  if (all.empty()) return {};
  const std::size_t pages = (all.size() + kBackupsPerPage - 1) / kBackupsPerPage;
  const std::size_t number = ChoosePage(all, reader, pages);
  const std::size_t first = (number - 1) * kBackupsPerPage;
  std::vector<ListRow> rows;
  for (const backup::Brief& backup :
       all.subspan(first, std::min(kBackupsPerPage, all.size() - first))) {
    rows.push_back(BackupRow(cluster, backup, reader));
  }
  const std::vector<ListColumn> columns = {{"Completed"}, {"Time", true},    {"Verified"},
                                           {"Size"},      {"Trigger", true}, {"Copies", true},
                                           {"Pin"}};
  return ExpandableList("backups", cluster, columns, rows) + Pager(cluster, number, pages);
}

}  // namespace warden::page
