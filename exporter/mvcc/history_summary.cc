#include "exporter/mvcc/history_summary.h"

#include <algorithm>
#include <deque>
#include <string>

#include "exporter/base/crc32c.h"

namespace warden::mvcc {
namespace {

// A compaction can have removed the records before the revision, so the search widens.
Result<std::deque<RecordDigest>> ReadSample(const KeySpace& keys, std::int64_t revision,
                                            const std::stop_token& stop) {
  constexpr std::int64_t kWidening = 16;
  std::deque<RecordDigest> sample;
  const auto visit = [&](const Entry& entry) {
    if (entry.record.revision.main > revision) return false;
    sample.push_back(RecordDigest::Of(entry.record));
    if (sample.size() > kRecordsPerSample) sample.pop_front();
    return true;
  };
  for (auto width = static_cast<std::int64_t>(kRecordsPerSample);;) {
    const std::int64_t from = std::max<std::int64_t>(revision - width, 1);
    WARDEN_RETURN_IF_ERROR(keys.ForEachFrom(from, visit, stop));
    if (!sample.empty() || from == 1) return sample;
    width = width > revision / kWidening ? revision : width * kWidening;
  }
}

}  // namespace

RecordDigest RecordDigest::Of(const Record& record) {
  Crc32c sum;
  sum.Add(record.key);
  if (!record.is_tombstone) {
    for (const std::int64_t number : {record.create_revision, record.version, record.lease}) {
      sum.Add(" " + std::to_string(number));
    }
    sum.Add(" ").Add(record.value);
  }
  return {.revision = record.revision, .digest = sum.value()};
}

void RecordDigest::ListFields(RecordFields& fields) {
  fields("revision", revision.main);
  fields("sub", revision.sub);
  fields("digest", digest);
}

void EntryDigest::ListFields(RecordFields& fields) {
  fields("index", index);
  fields("term", term);
  fields("digest", digest);
}

void LogWrites::ListFields(RecordFields& fields) {
  fields("last_index", last_index);
  fields("pending", pending);
}

void LogSummary::ListFields(RecordFields& fields) {
  fields("last_term", last_term);
  fields("last_index", last_index);
  fields("all", all);
  fields("confirmed", confirmed);
}

void AuthSummary::ListFields(RecordFields& fields) {
  fields("revision", revision);
  fields("is_enabled", is_enabled);
}

void Samples::Add(const Samples& more) {
  records.insert(records.end(), more.records.begin(), more.records.end());
  std::ranges::stable_sort(records, {}, &RecordDigest::revision);
  const auto is_same = [](const RecordDigest& one, const RecordDigest& other) {
    return one.revision == other.revision;
  };
  records.erase(std::unique(records.begin(), records.end(), is_same), records.end());
  entries.insert(entries.end(), more.entries.begin(), more.entries.end());
}

void Samples::ListFields(RecordFields& fields) {
  fields("records", records);
  fields("entries", entries);
}

void SamplePoints::ListFields(RecordFields& fields) {
  fields("revisions", revisions);
  fields("indexes", indexes);
}

HistorySummary HistorySummary::WithoutUnconfirmed() const {
  HistorySummary confirmed = *this;
  if (confirmed.log) confirmed.log->all = confirmed.log->confirmed;
  return confirmed;
}

HistorySummary HistorySummary::Until(std::int64_t last) const {
  HistorySummary earlier = *this;
  if (revision != last) earlier.applied_index.reset();
  earlier.revision = last;
  earlier.log.reset();
  std::erase_if(earlier.samples.records,
                [&](const RecordDigest& each) { return each.revision.main > last; });
  return earlier;
}

void HistorySummary::ListFields(RecordFields& fields) {
  fields("cluster_id", cluster_id);
  fields("member_ids", member_ids);
  fields("revision", revision);
  fields("confirmed_revision", confirmed_revision);
  fields("compacted", compacted);
  fields("applied_index", applied_index);
  fields("log", log);
  fields("samples", samples);
  fields("auth", auth);
  fields("has_v2_keys", has_v2_keys);
}

Result<Samples> SampleRecords(const KeySpace& keys, const std::vector<std::int64_t>& revisions,
                              const std::stop_token& stop) {
  Samples samples;
  for (const std::int64_t revision : revisions) {
    WARDEN_ASSIGN_OR_RETURN(const std::deque<RecordDigest> sample,
                            ReadSample(keys, revision, stop));
    samples.Add({.records = {sample.begin(), sample.end()}, .entries = {}});
  }
  return samples;
}

Result<std::vector<RecordDigest>> DigestAllRecords(const KeySpace& keys,
                                                   const std::stop_token& stop) {
  std::vector<RecordDigest> records;
  const auto add = [&](const Entry& entry) {
    records.push_back(RecordDigest::Of(entry.record));
    return true;
  };
  WARDEN_RETURN_IF_ERROR(keys.ForEach(add, stop));
  return records;
}

}  // namespace warden::mvcc
