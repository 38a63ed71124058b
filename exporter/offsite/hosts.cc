#include "exporter/offsite/hosts.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/backup/catalogue.h"
#include "exporter/base/number.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text.h"

namespace warden::offsite {
namespace {

constexpr std::size_t kHostTableBytesMax = 8 * kHostRecordBytesMax;
constexpr std::int64_t kHostSequenceMax = std::int64_t{1} << 50;

Files::Path HostTablePath(const Files::Path& backup_dir, const std::string& destination) {
  return backup_dir / backup::kClaimsName / (destination + ".hosts");
}

// Without a signing key, anyone can write a record, and its IDs end up in paths and messages.
void ListValidIds(RecordFields& fields, std::string_view key, std::set<std::string>& ids) {
  std::vector<std::string> list(ids.begin(), ids.end());
  fields(key, list, Presence::kOptional);
  if (fields.from() == nullptr) return;
  if (!std::ranges::all_of(list, backup::IsId)) fields.Complain(key);
  ids.insert(list.begin(), list.end());
}

}  // namespace

void HostRecord::ListFields(RecordFields& fields) {
  fields("name", name);
  fields("policy", policy, Presence::kOptional);
  fields("cloned_from", cloned_from, Presence::kOptional);
  fields("paused", is_paused);
  ListValidIds(fields, "uploaded", uploaded);
  ListValidIds(fields, "held", held);
  ListValidIds(fields, "offloadable", offloadable);
  ListValidIds(fields, "lost", lost);
  ListValidIds(fields, "chains", chains);
  fields("pruned", pruned, Presence::kOptional);
  fields("silence_seconds", silence, Presence::kOptional);
  fields("observed_seconds", observed);
}

std::string KnownHost::FileName() const {
  return fmt::format("{}.{}.json", id, sequence);
}

std::optional<KnownHost> KnownHost::FromFileName(const std::string& name) {
  const std::vector<std::string_view> parts = Split(name, '.');
  if (parts.size() != 3 || !backup::IsId(parts[0])) return std::nullopt;
  const auto number = ParseNumberIn<std::int64_t>(parts[1], 1, kHostSequenceMax);
  if (!number) return std::nullopt;
  const KnownHost host{.id = std::string(parts[0]), .sequence = *number};
  return host.FileName() == name ? std::optional(host) : std::nullopt;
}

void KnownHost::ListFields(RecordFields& fields) {
  fields("id", id, Presence::kOptional);
  fields("sequence", sequence);
  fields("record", record);
  fields("readable", is_readable);
  bool unused = false;  // earlier versions require the field
  fields("inherited", unused, Presence::kAdded);
}

Result<HostTable> HostTable::Load(Files& files, const Files::Path& backup_dir,
                                  const std::string& destination) {
  const Files::Path path = HostTablePath(backup_dir, destination);
  WARDEN_ASSIGN_OR_RETURN(const auto text, IfPresent(files.ReadAll(path, kHostTableBytesMax)));
  if (!text) return HostTable();
  return ParseRecord<HostTable>(*text)
      .IgnoreError("the next listing reads every record again")
      .value_or(HostTable());
}

Status HostTable::Save(Files& files, const Files::Path& backup_dir,
                       const std::string& destination) const {
  const Files::Path path = HostTablePath(backup_dir, destination);
  WARDEN_ASSIGN_OR_RETURN(const auto stored, IfPresent(files.ReadAll(path, kHostTableBytesMax)));
  if (!stored && own.id.empty() && others.empty()) return {};
  const std::string text = FormatRecord(WriteRecord(*this));
  if (stored == text) return {};
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(path.parent_path()));
  return WriteAtomically(files, path, text);
}

Seconds HostTable::SilenceOf(const KnownHost& host) const {
  const std::string file = host.FileName();
  const auto observed_by = [&](const KnownHost& observer) {
    const auto found = observer.record.silence.find(file);
    return found == observer.record.silence.end() ? Seconds(0) : found->second;
  };
  Seconds longest = observed_by(own);
  for (const KnownHost& observer : others) longest = std::max(longest, observed_by(observer));
  return std::min<Seconds>(longest, kHostForgottenAfter);
}

const KnownHost* HostTable::FindOther(std::set<std::string> HostRecord::*list,
                                      const std::string& id) const {
  const auto found = std::ranges::find_if(
      others, [&](const KnownHost& host) { return (host.record.*list).contains(id); });
  return found == others.end() ? nullptr : &*found;
}

std::set<std::string> HostTable::ListPruned() const {
  std::set<std::string> ids(own.record.pruned.begin(), own.record.pruned.end());
  for (const KnownHost& host : others) {
    ids.insert(host.record.pruned.begin(), host.record.pruned.end());
  }
  return ids;
}

void HostTable::ListFields(RecordFields& fields) {
  fields("own", own);
  fields("published", is_published);
  fields("renewed", renewed);
  fields("others", others);
  fields("archive_cutoff", archive_cutoff);
}

}  // namespace warden::offsite
