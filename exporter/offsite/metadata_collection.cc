#include "exporter/offsite/metadata_collection.h"

#include "exporter/base/sha256.h"
#include "exporter/base/text.h"

namespace warden::offsite {
namespace {

constexpr const char* kDescriptionItem = "description";

}  // namespace

std::string MetadataCollection::DescriptionDigest() const {
  const SavedSettings settings = round_.destination.source().SettingsFor(round_.config());
  const std::string text = FormatId(*cluster_id_) + DumpJson(WriteRecord(settings));
  const DigestKeys& keys = round_.destination.keys();
  if (!keys.empty()) return keys.Make(text);
  Sha256 digest;
  digest.Add(text);
  return FormatHex(digest.Digest());
}

void MetadataCollection::SurveyDescription(Survey& survey) {
  if (!cluster_id_ || round_.copies.empty()) return;
  survey.wanted.push_back({.name = kDescriptionItem, .has_source = true});
  std::string& last_written = round_.ledger.described;
  if (round_.destination.can_read()) {
    if (!round_.destination.IsDescribed(*cluster_id_)) return;
    if (last_written.empty()) last_written = DescriptionDigest();
  }
  // Settings that were changed back match an old description, but need a new one.
  if (last_written == DescriptionDigest()) survey.listing[kDescriptionItem] = ObjectState::kListed;
}

void MetadataCollection::SurveyMarks(const backup::Brief& copy, const backup::LocalMarks& local,
                                     Survey& survey) {
  const DestinationRecords& records = round_.destination.records();
  const bool can_read = round_.destination.can_read();
  // A new version would supersede pins that this host has not seen.
  if (can_read && records.HasUnreadableMarks(copy.id)) return;
  const Marks in_manifest = Marks::SharedOf(copy);
  const backup::Brief cached = round_.ledger.WithMarks(copy);
  const Marks last_known = Marks::SharedOf(cached);
  const Marks stored = can_read ? records.MarksOf(copy.id, in_manifest) : last_known;

  std::vector<Marks> history;
  if (const auto found = records.history.find(copy.id); found != records.history.end()) {
    history = found->second;
  }
  // If the records have vanished, the cache restores them.
  const Marks wanted =
      local.ApplyTo(records.marks.contains(copy.id) ? stored : last_known, history);
  survey.wanted.push_back({.name = copy.id, .has_source = true});
  if (wanted == stored) {
    survey.listing[copy.id] = ObjectState::kListed;
  } else {
    wanted_[copy.id] = wanted;
  }
}

Result<Survey> MetadataCollection::TakeSurvey() {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, round_.ReadLocal());
  WARDEN_ASSIGN_OR_RETURN(const auto unpinned,
                          backup::UnpinLog::Load(round_.files(), round_.directory()));
  Survey survey;
  SurveyDescription(survey);
  for (const auto& [id, copy] : round_.copies) {
    backup::LocalMarks marks = unpinned.Find(id);
    if (const backup::Brief* backup = local->Find(id)) {
      marks.current = Marks::SharedOf(*backup);
    }
    SurveyMarks(copy, marks, survey);
  }
  return survey;
}

Status MetadataCollection::Upload(const Names& names) {
  Ledger& ledger = round_.ledger;
  for (const std::string& name : names) {
    if (name == kDescriptionItem) {
      WARDEN_RETURN_IF_ERROR(round_.destination.Describe(*cluster_id_, true, round_.Limit()));
      ledger.described = DescriptionDigest();
      continue;
    }
    const std::int64_t sequence = ledger.sent.contains(name) ? ledger.sent[name].sequence : 0;
    WARDEN_ASSIGN_OR_RETURN(
        const MarksRecord record,
        round_.destination.WriteMarks(name, wanted_.at(name), sequence, round_.Limit()));
    ledger.sent[name] = record;
    ledger.marks[name] = record.marks;
  }
  return {};
}

}  // namespace warden::offsite
