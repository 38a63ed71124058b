#include "exporter/restore/run/plan.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/restore_record.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/succession.h"

namespace warden::restore {
namespace {

constexpr std::uint64_t kSchema = 3;

// A plan has the lowest schema that can express it. Older versions must refuse a plan with a moment
// or with keys that are left out, because they would restore the whole snapshot.
std::uint64_t SchemaOf(const Plan& plan) {
  if (!plan.left_out.empty()) return kSchema;
  return plan.moment ? 2 : 1;
}

Status BadPlan(const std::string& what) {
  return {Code::kInvalidArgument, "the plan cannot be used: " + what};
}

struct MemberFields {
  MemberDirectories place;
  std::uint64_t id = 0;
  std::vector<std::string> peer_urls;

  void ListFields(RecordFields& fields) {
    fields("name", place.name);
    fields("id", HexId{id});
    fields("peer_urls", peer_urls);
    fields("data_dir", place.data_dir);
    fields("wal_dir", place.wal_dir);
  }
};

struct RemarkFields {
  Finding remark;

  void ListFields(RecordFields& fields) {
    bool is_risk = remark.severity == Severity::kWarning;
    fields("risk", is_risk);
    fields("about", remark.subject);
    fields("text", remark.found);
    if (fields.from() != nullptr) remark.severity = is_risk ? Severity::kWarning : Severity::kNote;
  }
};

// The file of a plan, but for the digest.
struct PlanFields {
  Plan plan;
  std::uint64_t schema = 0;
  std::uint64_t cluster_id = 0;
  std::string initial_cluster;
  std::vector<MemberFields> members;
  std::vector<RemarkFields> remarks;

  PlanFields() = default;
  explicit PlanFields(const Plan& of)
      : plan(of),
        schema(SchemaOf(of)),
        cluster_id(of.cluster.id),
        initial_cluster(of.InitialCluster()) {
    for (const MemberDirectories& place : of.places) {
      const datadir::NewMember* member = of.cluster.Find(place.name);
      members.push_back({.place = place,
                         .id = member == nullptr ? 0 : member->id,
                         .peer_urls = PeerUrlsOf(of, place.name)});
    }
    for (const Finding& remark : of.remarks) remarks.push_back({remark});
  }
  void ListFields(RecordFields& fields) {
    fields("schema", schema);
    fields("id", plan.id);
    fields("created", plan.created);
    fields("snapshot", plan.snapshot);
    fields("etcd_version", plan.etcd_version);
    fields.Object("cluster", [&](RecordFields& cluster) {
      cluster("id", HexId{cluster_id});
      cluster("token", plan.cluster.token);
      cluster("initial_cluster", initial_cluster);
      cluster("members", members);
    });
    // Older plans do not have this field and always name their directories.
    fields("assumes_data_dirs", plan.assumes_data_dirs, Presence::kAdded);
    fields("bump_revision", plan.bump);
    fields("keep_alarms", plan.keep_alarms);
    fields("remarks", remarks);
    fields("moment", plan.moment, Presence::kOptional);
    fields("left_out", plan.left_out, Presence::kOptional);
    fields("recovery_point", plan.point, Presence::kOptional);
  }
};

// Fills in what follows from the fields. The ids must be what the names and URLs give.
Status Settle(PlanFields& fields) {
  Plan& plan = fields.plan;
  WARDEN_ASSIGN_OR_RETURN(plan.target, datadir::ParseTarget(plan.etcd_version));
  WARDEN_ASSIGN_OR_RETURN(plan.cluster,
                          datadir::ParseInitialCluster(fields.initial_cluster, plan.cluster.token));
  if (plan.cluster.id != fields.cluster_id)
    return BadPlan("the cluster ID does not match the members and the token");
  for (MemberFields& each : fields.members) {
    const datadir::NewMember* member = plan.cluster.Find(each.place.name);
    if (member == nullptr || member->id != each.id) {
      return BadPlan("member \"" + ToSingleLine(each.place.name, 64) +
                     "\" has an ID that does not match initial_cluster and token");
    }
    plan.places.push_back(std::move(each.place));
  }
  for (RemarkFields& each : fields.remarks) plan.remarks.push_back(std::move(each.remark));
  if (plan.places.size() == plan.cluster.members.size()) return {};
  return BadPlan("the members differ from initial_cluster");
}

// Of the content, however it is spaced and whatever the order of its fields.
std::string DigestOf(const ParsedJson& without_digest) {
  Sha256 sha256;
  sha256.Add(DumpJson(Json(without_digest)));
  return FormatHex(sha256.Digest());
}

}  // namespace

Finding PlanRisk(std::string subject, std::string text) {
  return {.severity = Severity::kWarning, .subject = std::move(subject), .found = std::move(text)};
}

Finding PlanNote(std::string subject, std::string text) {
  return {.severity = Severity::kNote, .subject = std::move(subject), .found = std::move(text)};
}

void OldMember::ListFields(RecordFields& fields) {
  fields("id", HexId{id});
  fields("name", name);
  fields("peer_urls", peer_urls);
  fields("client_urls", client_urls);
  fields("learner", is_learner);
}

void SnapshotFacts::ListFields(RecordFields& fields) {
  fields("file", file);
  fields("backup_id", backup_id);
  fields("size_bytes", size_bytes);
  fields("database_bytes", database_bytes);
  fields("sha256", sha256);
  fields("tree_bytes", tree_bytes);
  fields("etcd_version", etcd_version);
  fields("storage_version", storage_version);
  fields("cluster_version", cluster_version);
  fields("revision", revision);
  fields("hash", hash);
  fields("compact_revision", compact_revision);
  fields("keys", keys);
  fields("leases", leases);
  fields("auth_enabled", auth_enabled);
  fields("users", users);
  fields("alarms", alarms);
  fields("cluster_id", HexId{cluster_id});
  fields("taken", taken);
  fields("kubernetes", holds_kubernetes);
  fields("members", members);
  fields("removed_members", removed_members);
}

void PlannedMoment::ListFields(RecordFields& fields) {
  fields("revision", revision);
  fields("hash", hash);
  fields("keys", keys);
  fields("ended_leases", ended_leases);
}

const MemberDirectories* Plan::PlaceOf(std::string_view name) const {
  const auto found = std::ranges::find(places, name, &MemberDirectories::name);
  return found == places.end() ? nullptr : &*found;
}

SnapshotFacts Plan::RestoredFacts() const {
  SnapshotFacts facts = snapshot;
  if (moment) {
    facts.revision = moment->revision;
    facts.hash = moment->hash;
    facts.keys = moment->keys;
  }
  return facts;
}

std::string Plan::InitialCluster() const {
  std::vector<std::string> entries;
  for (const datadir::NewMember& member : cluster.members) {
    for (const std::string& url : member.peer_urls) entries.push_back(member.name + "=" + url);
  }
  std::ranges::sort(entries);
  return Join(entries, ",");
}

std::string DigestOf(const Plan& plan) {
  return plan.digest.empty() ? DigestOf(ParsedJson(WriteRecord(PlanFields(plan)))) : plan.digest;
}

std::string ShortDigestOf(const Plan& plan) {
  constexpr std::size_t kGroup = 4;
  const std::string digest = DigestOf(plan);
  std::vector<std::string> groups;
  for (std::size_t i = 0; i < 4; ++i) groups.push_back(digest.substr(i * kGroup, kGroup));
  return Join(groups, " ");
}

Json ToJson(const Plan& plan) {
  Json json = WriteRecord(PlanFields(plan));
  json["digest"] = DigestOf(ParsedJson(json));
  return json;
}

Result<Plan> ParsePlan(std::string_view text) {
  Result<ParsedJson> json = ParseJson(text);
  if (!json.ok()) return BadPlan(json.error().message());
  RecordFields root(*json);
  std::uint64_t schema = 0;
  std::string digest;
  root("schema", schema);
  if (schema > kSchema)
    return BadPlan("the plan was written by a newer etcd-warden").WithRemedy("use that version");
  root("digest", digest);
  if (root.complaint()) return BadPlan("the field \"" + *root.complaint() + "\" is missing");
  ParsedJson content = *json;
  content.erase("digest");
  if (DigestOf(content) != digest) {
    return BadPlan("the plan was changed after it was made")
        .WithRemedy("to change settings, make a new plan with `restore plan`");
  }
  Result<PlanFields> fields = ReadRecord<PlanFields>(*json);
  if (!fields.ok()) return BadPlan(fields.error().message());
  WARDEN_RETURN_IF_ERROR(Settle(*fields));
  fields->plan.digest = digest;
  return std::move(fields->plan);
}

std::vector<std::string> PeerUrlsOf(const Plan& plan, std::string_view member) {
  const datadir::NewMember* found = plan.cluster.Find(member);
  return found == nullptr ? std::vector<std::string>() : found->peer_urls;
}

datadir::DirectoryOptions OptionsOf(const Plan& plan, std::string_view member,
                                    const MemberDirectories& paths) {
  std::optional<std::int64_t> at_revision;
  if (plan.moment) at_revision = plan.moment->revision;
  // A cluster at new addresses may be a copy for staging, which must not take over the backups.
  std::string record;
  if (plan.snapshot.cluster_id != 0 && TakesOldPlace(plan))
    record = backup::FormatRestoreRecord(SuccessorOf(plan, plan.created));
  return {.path = paths.data_dir,
          .wal_dir = paths.wal_dir,
          .cluster = plan.cluster,
          .name = std::string(member),
          .database = {.target = plan.target,
                       .keep_alarms = plan.keep_alarms,
                       .bump = plan.bump,
                       .at_revision = at_revision,
                       .deletion = {plan.restored_revision() + 1, plan.left_out},
                       .restore_record = std::move(record)}};
}

Status SavePlan(Files& files, const Files::Path& path, const Plan& plan) {
  return WriteAtomically(files, path, DumpJson(ToJson(plan), kPlanIndent) + "\n");
}

Result<Plan> LoadPlan(Files& files, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const std::string text, ReadTextFile(files, path, kPlanBytesMax));
  return ParsePlan(text).WithContext(path.string());
}

}  // namespace warden::restore
