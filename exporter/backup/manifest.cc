#include "exporter/backup/manifest.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>
#include <random>
#include <utility>

#include "exporter/backup/legacy_text.h"
#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/report.h"

namespace warden::backup {
namespace {

constexpr std::string_view kIdShape = "00000000T000000000Z-xxxxxxxx";

// Earlier versions marked a fetched backup only with a hold, which `backup unpin` removes.
void KeepMarkOfFetched(Manifest& manifest) {
  const bool has_hold = std::ranges::count(manifest.holds, PinKind::kFetched, &Hold::kind) > 0;
  if (has_hold && manifest.fetched_from.empty() && manifest.keyed_digest.empty()) {
    manifest.fetched_from = "unknown";
  }
}

std::string_view NameOfPinKind(PinKind kind) {
  return RulesOf(kind).name;
}

std::string_view NameOfOrigin(BackupOrigin origin) {
  return origin == BackupOrigin::kAssembled ? "assembled" : "snapshot";
}

std::string_view NameOfCause(QuarantineCause cause) {
  constexpr std::array<std::string_view, 4> kNames = {"unknown", "hash-mismatch", "corrupt-alarm",
                                                      "failed-drill"};
  return kNames.at(static_cast<std::size_t>(cause));
}

// Each is written only if it says something, so ordinary manifests look as they always did.
void ListOriginAndCause(Manifest& manifest, RecordFields& fields) {
  const Named origin{manifest.backup_origin, NameOfOrigin, BackupOrigin::kAssembled};
  const Named cause{manifest.quarantine_cause, NameOfCause, QuarantineCause::kFailedDrill};
  if (const ParsedJson* stored = fields.from()) {
    manifest.has_legacy_origin = FindField(*stored, "origin") == nullptr;
    if (manifest.has_legacy_origin) manifest.backup_origin = TranslateLegacyOrigin(manifest);
    manifest.quarantine_cause = TranslateLegacyQuarantine(manifest);
  }
  const bool has_origin = manifest.is_assembled() && !manifest.has_legacy_origin;
  if (fields.from() != nullptr || has_origin) fields("origin", origin, Presence::kAdded);
  const bool has_cause = manifest.quarantine_cause != QuarantineCause::kUnknown && !manifest.stored;
  if (!manifest.quarantined.empty() && (fields.from() != nullptr || has_cause)) {
    fields("quarantine_cause", cause, Presence::kAdded);
  }
}

Status Damaged(const std::string& field) {
  return Status(Code::kInvalidArgument,
                "the manifest's field \"" + field + "\" is missing or wrong");
}

}  // namespace

std::string MakeId(WallTime now, std::uint32_t random) {
  // "2026-11-23T10:15:00.042Z" without its punctuation.
  std::string id = FormatTime(now);
  std::erase_if(id, [](char c) { return c == '-' || c == ':' || c == '.'; });
  std::array<char, 16> suffix{};
  std::snprintf(suffix.data(), suffix.size(), "-%08x", random);
  return id + suffix.data();
}

bool IsId(std::string_view text) {
  return std::equal(text.begin(), text.end(), kIdShape.begin(), kIdShape.end(),
                    [](char c, char shape) {
                      if (shape == '0') return c >= '0' && c <= '9';
                      if (shape == 'x') return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
                      return c == shape;
                    });
}

std::string SnapshotName(std::string_view id) {
  return std::string(id) + ".db";
}

std::string ManifestName(std::string_view id) {
  return std::string(id) + ".json";
}

const std::string& ThisWriter() {
  static const std::string writer = MakeId(SystemClock().Now(), std::random_device()());
  return writer;
}

Manifest DescribeTaken(const snapshot::Taken& taken) {
  Manifest manifest;
  manifest.host = HostName();
  manifest.writer = ThisWriter();
  const etcd::MemberStatus& status = taken.source.status;
  manifest.cluster_id = status.cluster_id;
  manifest.members = taken.source.members;
  manifest.member_id = status.member_id;
  manifest.member_name = taken.source.member_name;
  manifest.endpoint = taken.source.endpoint.url;
  manifest.role = snapshot::RoleName(taken.source.role);
  manifest.etcd_version = status.version;
  manifest.storage_version = taken.storage_version;
  manifest.revision_before = status.revision;
  manifest.raft_index_before = status.raft_index;
  manifest.raft_term = status.raft_term;
  manifest.size_bytes = taken.stream.size_bytes;
  manifest.sha256 = taken.stream.sha256;
  manifest.database_sha256 = taken.stream.database_sha256;
  manifest.verification_level = static_cast<int>(taken.level());
  manifest.attestation = taken.attestation;
  if (taken.attestation.IsContradicted()) {
    manifest.quarantined = snapshot::Describe(taken.attestation);
    manifest.quarantine_cause = QuarantineCause::kHashMismatch;
  }
  if (const auto& inspection = taken.verification.inspection) {
    manifest.revision = inspection->revision();
    manifest.contents = snapshot::ContentsToJson(*inspection);
  }
  manifest.notes = taken.notes;
  for (const std::string& warning : taken.verification.warnings) manifest.notes.push_back(warning);
  manifest.started = taken.started;
  manifest.duration = taken.duration;
  return manifest;
}

std::string Trigger::Describe() const {
  if (kind == TriggerKind::kWebhook)
    return "alert " + (alertname.empty() ? fingerprint : alertname);
  if (kind == TriggerKind::kSchedule) return "schedule " + schedule;
  if (!needed_by.empty()) return "for " + needed_by;
  return by.empty() ? "by hand" : by;
}

std::optional<std::int64_t> Manifest::CompactRevision() const {
  if (!contents.is_object()) return std::nullopt;
  const auto found = contents.find("compact_revision");
  if (found == contents.end() || !found->is_number_integer()) return std::nullopt;
  return found->get<std::int64_t>();
}

void Trigger::ListFields(RecordFields& fields) {
  fields("kind", Named{kind, TriggerName, TriggerKind::kManual}, Presence::kAdded);
  fields("alertname", alertname, Presence::kOptional);
  fields("fingerprint", fingerprint, Presence::kOptional);
  fields("starts_at", starts_at, Presence::kOptional);
  fields("rule", rule, Presence::kOptional);
  fields("schedule", schedule, Presence::kOptional);
  fields("tick", tick, Presence::kOptional);
  fields("by", by, Presence::kOptional);
  fields("needed_by", needed_by, Presence::kOptional);
  fields("incident", incident, Presence::kOptional);
}

void Hold::ListFields(RecordFields& fields) {
  fields("by", by);
  fields("since", since);
  fields("until", until);
  fields("reason", reason, Presence::kOptional);
  if (fields.from() != nullptr) {
    is_legacy = FindField(*fields.from(), "kind") == nullptr;
    if (is_legacy) TranslateLegacyPin(*this);
  }
  if (is_legacy) return;
  fields("kind", Named{kind, NameOfPinKind, PinKind::kCorruption}, Presence::kAdded);
  fields("incident", incident, Presence::kOptional);
}

void StoredForm::ListFields(RecordFields& fields) {
  fields("file", file);
  fields("compression", compression);
  fields("encryption", encryption);
  fields("size_bytes", size_bytes);
  fields("sha256", sha256);
  fields("proof", proof, Presence::kOptional);
  fields("last_writes", last_writes, Presence::kOptional);
  fields("recipients", recipients, Presence::kOptional);
}

// A hold that cannot be read holds for ever: nothing is deleted for a typo.
std::vector<Hold> HoldsFromJson(const ParsedJson& json) {
  std::vector<Hold> holds;
  const ParsedJson* list = FindField(json, "holds");
  if (list == nullptr) return holds;
  if (!list->is_array()) return {{.by = "the list of holds cannot be read"}};
  for (const ParsedJson& each : *list) {
    RecordFields fields(each);
    holds.emplace_back().ListFields(fields);
  }
  return holds;
}

// A copy's name says what was done to the snapshot, and nothing else.
bool IsStoredName(std::string_view name, std::string_view file) {
  constexpr std::array<std::string_view, 4> kSuffixes = {"", ".zst", ".age", ".zst.age"};
  return name.starts_with(file) &&
         std::ranges::find(kSuffixes, name.substr(file.size())) != kSuffixes.end();
}

// What stands in `all` and not in `known`, object by object.
Json UnknownFields(const ParsedJson& all, const ParsedJson& known) {
  Json unknown;
  for (const auto& [key, value] : all.items()) {
    const auto found = known.find(key);
    if (found == known.end()) {
      unknown[key] = value;
    } else if (value.is_object() && found->is_object()) {
      if (Json inner = UnknownFields(value, *found); !inner.is_null()) unknown[key] = inner;
    }
  }
  return unknown;
}

void AddUnknown(Json& json, const Json& unknown) {
  for (const auto& [key, value] : unknown.items()) {
    if (!json.contains(key)) {
      json[key] = value;
    } else if (value.is_object() && json[key].is_object()) {
      AddUnknown(json[key], value);
    }
  }
}

void Manifest::ListFields(RecordFields& fields) {
  fields.Schema();
  fields("id", id);
  fields.Object("cluster", [&](RecordFields& cluster) {
    cluster("name", cluster_name);
    cluster("id", HexId{cluster_id});
    Json list = members.empty() ? Json(nullptr) : snapshot::MembersToJson(members);
    cluster("members", list, Presence::kOptional);
    if (cluster.from() != nullptr) members = snapshot::MembersFromJson(list);
  });
  fields.Object("member", [&](RecordFields& member) {
    member("id", HexId{member_id});
    member("name", member_name);
    member("endpoint", endpoint);
    member("role", role);
  });
  fields.Object("etcd", [&](RecordFields& etcd) {
    etcd("version", etcd_version);
    etcd("storage_version", storage_version, Presence::kOptional);
  });
  fields("revision_before", revision_before);
  fields("raft_index_before", raft_index_before);
  fields("raft_term", raft_term);
  fields("file", file);
  fields("size_bytes", size_bytes);
  fields("sha256", sha256);
  fields("database_sha256", database_sha256);
  fields.Object("verification", [&](RecordFields& verification) {
    verification("level", verification_level);
    if (verification_level < 0) verification.Complain("level");
    attestation.ListFields(verification);
  });
  fields("started", started);
  fields("created", created);
  fields("duration_seconds", duration);
  fields.Lenient("trigger", trigger, Presence::kAdded);
  fields.Lenient("class", backup_class, Presence::kAdded);
  fields.Lenient("job", job_id, Presence::kAdded);
  fields("host", host, Presence::kOptional);
  fields("writer", writer, Presence::kOptional);
  fields("revision", revision, Presence::kOptional);
  fields("quarantined", quarantined, Presence::kOptional);
  fields.Lenient("notes", notes, Presence::kOptional);
  fields("contents", contents, Presence::kOptional);
  if (fields.from() != nullptr) {
    holds = HoldsFromJson(*fields.from());
  } else {
    fields("holds", holds, Presence::kOptional);
  }
  fields("stored", stored, Presence::kOptional);
  fields("fetched_from", fetched_from, Presence::kOptional);
  ListOriginAndCause(*this, fields);
  fields(kKeyedDigestField, keyed_digest, Presence::kOptional);
}

Json ToJson(const Manifest& manifest) {
  Json json = WriteRecord(manifest);
  AddUnknown(json, manifest.unknown);
  return json;
}

Result<Manifest> ParseManifest(std::string_view text) {
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseJson(text));
  std::uint64_t schema = 0;
  RecordFields fields(json);
  fields(kSchemaField, schema);
  if (schema == 0) return Damaged("schema");
  if (schema > kRecordSchema) {
    return Status(Code::kUnimplemented, "the manifest was written by a newer etcd-warden",
                  "use that version");
  }
  Manifest manifest{.backup_class = std::string(config::kManualClass)};
  manifest.ListFields(fields);
  if (!IsId(manifest.id)) return Damaged("id");
  if (fields.complaint()) return Damaged(*fields.complaint());
  KeepMarkOfFetched(manifest);
  // A manifest cannot point out of its directory.
  if (manifest.file != SnapshotName(manifest.id)) return Damaged("file");
  if (manifest.stored && !IsStoredName(manifest.stored->file, manifest.file)) {
    return Damaged("stored.file");
  }
  // The contents are kept as they are, and large.
  Json contents = std::exchange(manifest.contents, {});
  manifest.unknown = UnknownFields(json, ParsedJson(ToJson(manifest)));
  manifest.contents = std::move(contents);
  if (manifest.unknown.is_object()) manifest.unknown.erase("contents");
  return manifest;
}

}  // namespace warden::backup
