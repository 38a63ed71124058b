#include "exporter/offsite/description.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "exporter/base/record_store.h"
#include "exporter/base/text.h"

namespace warden::offsite {
namespace {

using backup::ManifestProof;

Json RuleToJson(const config::RetentionRule& rule) {
  Json json = Json::object();
  if (!rule.backup_class.empty()) json["class"] = rule.backup_class;
  if (rule.keep_within > Seconds(0)) json["keep_within"] = FormatDuration(rule.keep_within);
  if (rule.max_bytes > 0) json["max_bytes"] = rule.max_bytes;
  for (const auto& [key, count] :
       {std::pair("keep_last", rule.keep_last), std::pair("hourly", rule.hourly),
        std::pair("daily", rule.daily), std::pair("weekly", rule.weekly),
        std::pair("monthly", rule.monthly), std::pair("yearly", rule.yearly)}) {
    if (count > 0) json[key] = count;
  }
  return json;
}

// The signed text is canonical, so whitespace and field order do not affect the signature.
std::string SignedRecordText(const std::string& name, ParsedJson record) {
  record.erase(std::string(backup::kKeyedDigestField));
  record.erase(std::string(kSchemaField));
  return name + " " + DumpJson(Json(record));
}

}  // namespace

// Returns JSON, which is also valid YAML.
std::string FormatRetention(const config::RetentionConfig& retention) {
  Json rules = Json::array();
  for (const config::RetentionRule& rule : retention.rules) rules.push_back(RuleToJson(rule));
  Json json = {{"rules", std::move(rules)},
               {"keep_verified_min", retention.keep_verified_min},
               {"keep_quarantined", retention.keep_quarantined},
               {"time_zone", retention.time_zone.name()}};
  if (retention.is_cluster_wide) json["scope"] = "cluster";
  return DumpJson(json);
}

void SavedSettings::ListFields(RecordFields& fields) {
  fields("cluster_name", cluster_name);
  fields("endpoints", endpoints);
  fields("ca_file", ca_file, Presence::kOptional);
  fields("cert_file", cert_file, Presence::kOptional);
  fields("key_file", key_file, Presence::kOptional);
  fields("age_recipients", age_recipients);
  fields("encrypted", is_encrypted);
  fields("put_only", is_put_only);
  fields("retention", retention, Presence::kOptional);
}

ClusterIds Description::Ids() const {
  ClusterIds ids;
  for (const std::string& text : cluster_ids) {
    if (const Result<std::uint64_t> id = ParseId(text); id.ok()) ids.insert(*id);
  }
  return ids;
}

void Description::ListFields(RecordFields& fields) {
  fields("sequence", sequence);
  fields("cluster_ids", cluster_ids);
  fields("settings", settings);
}

void MarksRecord::ListFields(RecordFields& fields) {
  fields("sequence", sequence);
  fields("backup", backup_id);
  marks.ListFields(fields);
}

void DestinationRecords::Add(const std::string& name, std::string_view text,
                             const DigestKeys& keys) {
  files.push_back(name);
  const Result<ParsedJson> json = ParseRecordText(text);
  if (!json.ok()) return damaged.push_back(name);
  const std::string signed_text = SignedRecordText(name, *json);
  const std::optional<std::string> digest = FindString(*json, backup::kKeyedDigestField);
  const ManifestProof proof = VerifySignedRecord(name, *json, keys);
  if (name.starts_with(kDescriptionPrefix)) {
    Result<Description> description = ReadRecord<Description>(*json);
    if (!description.ok() || description->Ids().empty()) return;
    description->proof = proof;
    description->is_signed = digest.has_value();
    description->has_first_key = keys.empty() || digest == keys.Make(signed_text);
    const auto place =
        std::ranges::upper_bound(descriptions, description->sequence, {}, &Description::sequence);
    descriptions.insert(place, *std::move(description));
    return;
  }
  Result<MarksRecord> record = ReadRecord<MarksRecord>(*json);
  if (!record.ok()) return damaged.push_back(name);
  record->is_trusted = proof == ManifestProof::kProven || proof == ManifestProof::kNoKey;
  if (record->is_trusted) history[record->backup_id].push_back(record->marks);
  MarksRecord& known = marks.try_emplace(record->backup_id, *record).first->second;
  if (std::tie(record->is_trusted, record->sequence) >= std::tie(known.is_trusted, known.sequence))
    known = *std::move(record);
}

std::vector<ClusterIds> DestinationRecords::ListClusters() const {
  std::vector<ClusterIds> clusters;
  for (const Description& description : descriptions) {
    const ClusterIds own = description.Ids();
    ClusterIds joined = own;
    std::erase_if(clusters, [&](const ClusterIds& other) {
      if (!ShareAnId(own, other)) return false;
      joined.insert(other.begin(), other.end());
      return true;
    });
    clusters.push_back(std::move(joined));
  }
  return clusters;
}

const Description* DestinationRecords::FindDescription(const ClusterIds& cluster) const {
  const Description* found = nullptr;
  for (const Description& each : descriptions) {
    const bool is_weaker = found != nullptr && found->proof == ManifestProof::kProven &&
                           each.proof != ManifestProof::kProven;
    if (ShareAnId(each.Ids(), cluster) && !is_weaker) found = &each;
  }
  return found;
}

Marks DestinationRecords::MarksOf(const std::string& backup_id, const Marks& stored) const {
  const auto found = marks.find(backup_id);
  if (found == marks.end()) return stored;
  Marks result = found->second.marks;
  if (found->second.is_trusted) return result;
  result.holds.insert(result.holds.end(), stored.holds.begin(), stored.holds.end());
  if (result.quarantined.empty()) result.quarantined = stored.quarantined;
  return result;
}

bool DestinationRecords::HasUnreadableMarks(const std::string& backup_id) const {
  return std::ranges::any_of(unreadable, [&](const std::string& name) {
    return name.starts_with(MarksPrefix(backup_id));
  });
}

bool DestinationRecords::HasUnknownMarks(const std::string& backup_id) const {
  if (HasUnreadableMarks(backup_id)) return true;
  if (damaged.empty()) return false;
  const std::string prefix = MarksPrefix(backup_id);
  std::string latest;
  for (const std::string& name : files) {
    if (name.starts_with(prefix)) latest = std::max(latest, name);
  }
  return std::ranges::count(damaged, latest) > 0;
}

Status DestinationRecords::CheckReadable() const {
  if (unreadable.empty()) return {};
  return {Code::kFailedPrecondition,
          "cannot read " + Count(unreadable.size(), "file") + " in meta/, such as " +
              ToSingleLine(unreadable.front(), 128) + ", so pins and quarantines may be missing",
          "exclude meta/ from lifecycle rules, and restore any archived files in it"};
}

template <typename ManifestOrBrief>
void DestinationRecords::ApplyMarks(ManifestOrBrief& copy) const {
  if (!marks.contains(copy.id)) return;
  Marks now = MarksOf(copy.id, Marks::SharedOf(copy));
  copy.holds = std::move(now.holds);
  copy.quarantined = ToSingleLine(now.quarantined);
}
template void DestinationRecords::ApplyMarks(backup::Manifest&) const;
template void DestinationRecords::ApplyMarks(backup::Brief&) const;

std::string MarksPrefix(const std::string& backup_id) {
  return std::string(kMarksPrefix) + backup_id + ".";
}

std::string FormatSignedRecord(const std::string& name, Json record, const DigestKeys& keys) {
  const Result<ParsedJson> parsed = ParseJson(DumpJson(record));
  if (!keys.empty() && parsed.ok())
    record[std::string(backup::kKeyedDigestField)] = keys.Make(SignedRecordText(name, *parsed));
  return FormatRecord(record);
}

ManifestProof VerifySignedRecord(const std::string& name, const ParsedJson& record,
                                 const DigestKeys& keys) {
  const std::optional<std::string> digest = FindString(record, backup::kKeyedDigestField);
  if (keys.empty()) return ManifestProof::kNoKey;
  if (!digest) return ManifestProof::kUnsigned;
  return keys.Match(SignedRecordText(name, record), *digest) ? ManifestProof::kProven
                                                             : ManifestProof::kForged;
}

bool ShareAnId(const ClusterIds& one, const ClusterIds& other) {
  return std::ranges::any_of(one, [&](std::uint64_t id) { return other.contains(id); });
}

std::string FormatIds(const ClusterIds& ids) {
  std::vector<std::string> texts;
  std::ranges::transform(ids, std::back_inserter(texts), FormatId);
  return Join(texts, ", ");
}

}  // namespace warden::offsite
