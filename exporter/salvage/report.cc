#include "exporter/salvage/report.h"

#include <array>

#include "exporter/base/text.h"

namespace warden::salvage {

std::string_view BaseKindName(BaseKind kind) {
  constexpr std::array kNames = {"database", "older_meta_page", "snap_db",      "snapshot",
                                 "empty",    "found_root",      "older_records"};
  return kNames.at(static_cast<std::size_t>(kind));
}

std::string_view FlawName(Flaw flaw) {
  constexpr std::array kNames = {"damaged",  "suspect", "other_history",
                                 "unproven", "gap",     "ahead_of_wal"};
  return kNames.at(static_cast<std::size_t>(flaw));
}

std::string_view WalEndName(WalEnd end) {
  constexpr std::array kNames = {"clean", "torn", "missing"};
  return kNames.at(static_cast<std::size_t>(end));
}

std::string Describe(const Base& base) {
  switch (base.kind) {
    case BaseKind::kDatabase:
      return "the database";
    case BaseKind::kOlderMetaPage:
      return "the database before its last transaction";
    case BaseKind::kReceived:
      return "the leftover snapshot " + base.path;
    case BaseKind::kSnapshot:
      return "the snapshot " + base.path;
    case BaseKind::kEmpty:
      return "the cluster's empty initial state";
    case BaseKind::kFoundRoot:
      return "the database without its meta pages";
    case BaseKind::kOlderRecords:
      return "the older part of the database";
  }
  return {};
}

std::string DescribeUnverified(const Report& report) {
  return Count(report.unverified_records, "record") +
         " could not be verified against a checksum or the WAL, so corruption there would go "
         "unnoticed";
}

void Base::ListFields(RecordFields& fields) {
  fields("kind", Named{kind, BaseKindName, BaseKind::kOlderRecords});
  fields("path", path);
  fields("index", index);
  fields("revision", revision);
}

void Rejection::ListFields(RecordFields& fields) {
  fields("base", base);
  fields("flaw", Named{flaw, FlawName, Flaw::kAheadOfWal});
  fields("detail", detail);
}

void Report::ListFields(RecordFields& fields) {
  if (Json* json = fields.into()) (*json)["complete"] = is_complete();
  fields("base", base);
  fields("rejected", rejected);
  fields("cluster_id", HexId{cluster_id});
  fields("member_id", HexId{member_id});
  fields("revision", revision);
  fields("keys", keys);
  fields("last_index", last_index);
  fields("last_term", last_term);
  fields("replayed_writes", replayed_writes);
  fields("unconfirmed_writes", unconfirmed_writes);
  fields("lost_writes", lost_writes);
  fields("unreadable_entries", unreadable_entries);
  fields("unverified_records", unverified_records);
  fields("suspicion", suspicion);
  fields("has_v2_keys", has_v2_keys);
  fields("wal_end", Named{wal_end, WalEndName, WalEnd::kMissing});
  fields("wal_damage", wal_damage);
  fields("cluster_version", cluster_version);
  fields("replayed_by", replayed_by);
  fields("not_replayed", not_replayed);
}

}  // namespace warden::salvage
