#include "exporter/restore/run/facts.h"

#include <algorithm>
#include <future>
#include <limits>
#include <memory>
#include <utility>

#include "exporter/backup/origins.h"
#include "exporter/backup/risk_note.h"
#include "exporter/base/text.h"
#include "exporter/mvcc/hashes.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/restore/run/crashed.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::restore {
namespace {

// While all its nodes are stopped, Patroni has keys but no leases.
constexpr std::string_view kUsualPatroniPrefix = "/service/";

std::vector<OldMember> OldMembers(const etcd::MemberList& list) {
  std::vector<OldMember> members;
  for (const etcd::Member& member : list) {
    members.push_back({.id = member.id,
                       .name = member.name,
                       .peer_urls = member.peer_urls,
                       .client_urls = member.client_urls,
                       .is_learner = member.is_learner});
  }
  return members;
}

// Deleted keys count as well: an earlier state can have them.
bool HoldsPrefix(const mvcc::Census& census, std::string_view wanted) {
  const auto prefixes = census.Prefixes(mvcc::Census::kPrefixesMax);
  return std::ranges::any_of(prefixes, [&](const mvcc::NamedPrefix& prefix) {
    return prefix.prefix.starts_with(wanted) && prefix.count.records > 0;
  });
}

// The API server can have another prefix than /registry/, and always stores Namespaces and ranges.
bool HoldsKubernetes(const mvcc::Census& census) {
  const auto prefixes = census.Prefixes(mvcc::Census::kPrefixesMax);
  return HoldsPrefix(census, "/registry/") ||
         std::ranges::any_of(prefixes, [&](const mvcc::NamedPrefix& each) {
           const std::string_view name = each.prefix;
           const std::size_t root = name.rfind("/namespaces/");
           return root != name.npos &&
                  HoldsPrefix(census, std::string(name.substr(0, root)) + "/ranges/");
         });
}

SnapshotFacts FactsOf(const snapshot::Verification& verification) {
  const mvcc::Inspection& inspection = *verification.inspection;
  const mvcc::Contents& contents = inspection.contents;
  SnapshotFacts facts;
  facts.size_bytes = verification.size_bytes;
  facts.database_bytes = verification.database_bytes;
  facts.sha256 = verification.sha256;
  facts.tree_bytes = inspection.tree_bytes;
  facts.storage_version = contents.storage_version;
  facts.cluster_version = contents.cluster_version;
  facts.revision = inspection.revision();
  const std::int64_t compacted = contents.compaction().revision;
  facts.compact_revision = compacted == 0 ? -1 : compacted;
  facts.keys = inspection.census.live_keys();
  facts.leases = contents.leases;
  facts.auth_enabled = contents.auth_enabled;
  facts.users = contents.user_count;
  for (const etcd::Alarm& alarm : contents.alarms) {
    facts.alarms.push_back(std::string(etcd::AlarmName(alarm.type)) + " of " +
                           FormatId(alarm.member_id));
  }
  facts.members = OldMembers(contents.members);
  facts.removed_members = contents.removed_members;
  facts.holds_kubernetes = HoldsKubernetes(inspection.census);
  return facts;
}

// nullopt where no file can tell: with some compactions it depends on the member.
Result<std::optional<std::uint32_t>> HashOf(Files& files, const Files::Path& path,
                                            const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ReadableFile> file,
                          snapshot::OpenStoredFile(files, path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(const snapshot::Extent extent, snapshot::ExtentOf(state.size_bytes));
  WARDEN_ASSIGN_OR_RETURN(const mvcc::KeySpace keys,
                          mvcc::KeySpace::Open(*file, extent.database_bytes));
  const Result<std::uint32_t> hash = mvcc::HashKv(keys, std::numeric_limits<std::int64_t>::max(),
                                                  keys.contents().compaction().revision, stop);
  if (hash.ok()) return std::optional(*hash);
  if (hash.error().code() == Code::kFailedPrecondition) return std::optional<std::uint32_t>();
  return hash.error();
}

Status CompareWithManifest(const backup::Manifest& manifest, const SnapshotFacts& facts) {
  if (manifest.sha256 == facts.sha256) return {};
  return {Code::kDataLoss, "the file of backup " + manifest.id +
                               " has changed since the backup was taken: its SHA-256 is " +
                               facts.sha256 + ", but the manifest has " + manifest.sha256};
}

// Finds the cluster's own word on the snapshot. A plan can be made without it, so an unreadable
// file only causes a remark.
snapshot::Origin OriginOf(Files& files, const Files::Path& path, const std::string& sha256,
                          const std::optional<backup::Manifest>& manifest, Findings& remarks) {
  if (manifest) return manifest->origin();
  Result<snapshot::Origin> found = backup::FindOrigin(files, path, sha256);
  if (found.ok()) return *std::move(found);
  remarks.push_back(
      PlanNote("snapshot", "the member list that was saved with the snapshot cannot be read: " +
                               found.error().message()));
  return {};
}

}  // namespace

Result<ReadFacts> GatherFacts(Files& files, const Files::Path& path,
                              const std::optional<backup::Manifest>& manifest,
                              const snapshot::VerifyOptions& options, const Files::Path& packed) {
  const Files::Path& kept = packed.empty() ? path : packed;
  // SHA-256 keeps one core busy for longer than everything else takes on another.
  auto hash = std::async(std::launch::async, [&] { return HashOf(files, path, options.stop); });
  WARDEN_ASSIGN_OR_RETURN(snapshot::Verification verification,
                          snapshot::VerifyFile(files, path, options));
  if (!verification.ok()) {
    return Status(Code::kDataLoss, path.string() + " is damaged: " + verification.FirstFinding());
  }
  ReadFacts read;
  read.verified_file = verification.state;
  const snapshot::Origin origin =
      OriginOf(files, kept, verification.sha256, manifest, read.remarks);
  read.members = snapshot::SettleMembers(origin, verification.inspection->contents);
  read.facts = FactsOf(verification);
  const mvcc::Census& census = verification.inspection->census;
  read.may_have_claims = census.leased_records() > 0 || HoldsPrefix(census, kUsualPatroniPrefix);
  SnapshotFacts& facts = read.facts;
  facts.file = kept.string();
  facts.cluster_id = origin.cluster_id;
  facts.etcd_version = origin.etcd_version;
  facts.taken = origin.taken;
  WARDEN_ASSIGN_OR_RETURN(facts.hash, hash.get());
  if (manifest) {
    WARDEN_RETURN_IF_ERROR(CompareWithManifest(*manifest, facts));
    facts.backup_id = manifest->id;
    if (!manifest->quarantined.empty()) {
      read.remarks.push_back(
          PlanRisk("backup", "the backup is quarantined: " + manifest->quarantined));
    }
    for (const std::string& note : manifest->notes) {
      read.remarks.push_back(backup::FromNote(note));
    }
  } else if (origin.has_v2_keys) {
    read.remarks.push_back(backup::FromNote(snapshot::NoteOnV2Keys()));
  }
  if (!verification.has_trailer) {
    read.remarks.push_back(PlanRisk("digest",
                                    "the file has no SHA-256 trailer (a copied member/snap/db): "
                                    "its structure is sound, but its values cannot be verified"));
    const std::uint64_t index = verification.inspection->contents.consistent_index.value_or(0);
    if (auto remark = RemarkOnLog(files, path, index)) read.remarks.push_back(*std::move(remark));
  }
  for (const std::string& warning : verification.warnings) {
    const auto remark = verification.is_partial() ? PlanRisk : PlanNote;
    read.remarks.push_back(remark("snapshot", warning));
  }
  if (const auto& downgrade = verification.inspection->contents.downgrade;
      downgrade && downgrade->enabled) {
    read.remarks.push_back(PlanRisk(
        "downgrade",
        "the snapshot was taken during a downgrade to " +
            ToSingleLine(downgrade->target_version, 32) +
            ", which the restored cluster will continue; `etcdctl downgrade cancel` cancels it"));
  }
  return read;
}

}  // namespace warden::restore
