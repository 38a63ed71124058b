#include "exporter/salvage/membership.h"

#include <fmt/format.h>

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/base/wording.h"
#include "exporter/mvcc/wire.h"

namespace warden::salvage {
namespace {

ParsedJson ParseAttributes(std::string_view text) {
  return ParseJson(text)
      .IgnoreError("a restore replaces the members anyway")
      .value_or(ParsedJson::object());
}

// Applies a raftpb.ConfChange, whose context is the member as JSON.
void ApplyConfChange(std::string_view change, mvcc::MemberList& members) {
  enum Type : std::uint64_t { kAddVoter, kRemove, kUpdate, kAddLearner };
  const std::uint64_t type = mvcc::ReadNumber(change, 2);
  const std::uint64_t id = mvcc::ReadNumber(change, 3);
  const ParsedJson context = ParseAttributes(mvcc::ReadBytes(change, 4));
  const std::vector<std::string> urls = FindStrings(context, "peerURLs");
  // etcd logs a change before it validates it, and then rejects a URL that is in use.
  const bool has_new_urls =
      !urls.empty() && std::ranges::count(members, urls, &mvcc::Member::peer_urls) == 0;

  const auto member = std::ranges::lower_bound(members, id, {}, &mvcc::Member::id);
  if (member != members.end() && member->id == id) {
    if (type == kAddVoter) member->is_learner = false;
    if (type == kUpdate && has_new_urls) member->peer_urls = urls;
    if (type == kRemove) members.erase(member);
  } else if ((type == kAddVoter || type == kAddLearner) && has_new_urls) {
    members.insert(member, {.id = id,
                            .name = FindString(context, "name").value_or(""),
                            .peer_urls = urls,
                            .client_urls = {},
                            .is_learner = type == kAddLearner});
  }
}

// A downgrade is ignored, because the base still has the newer format.
void RaiseVersion(std::string_view version, mvcc::Contents& contents) {
  if (!VersionAtLeast(version, 3, 0)) return;
  if (ComesBefore(contents.cluster_version, version)) contents.cluster_version = version;
}

// Up to etcd 3.5, versions and attributes are set through the v2 store.
void ApplyV2Request(std::string_view request, mvcc::Contents& contents) {
  const std::string_view path = mvcc::ReadBytes(request, 3);
  const std::string_view value = mvcc::ReadBytes(request, 4);
  if (path == "/0/version") RaiseVersion(value, contents);
  for (mvcc::Member& member : contents.members) {
    if (path != fmt::format("/0/members/{:x}/attributes", member.id)) continue;
    const ParsedJson attributes = ParseAttributes(value);
    member.name = FindString(attributes, "name").value_or("");
    member.client_urls = FindStrings(attributes, "clientURLs");
  }
}

void ApplyV3Request(std::string_view request, mvcc::Contents& contents) {
  constexpr std::uint32_t kSetVersion = 1300;
  constexpr std::uint32_t kSetAttributes = 1301;
  RaiseVersion(mvcc::ReadBytes(mvcc::ReadBytes(request, kSetVersion), 1), contents);

  const std::string_view update = mvcc::ReadBytes(request, kSetAttributes);
  const auto member =
      std::ranges::find(contents.members, mvcc::ReadNumber(update, 1), &mvcc::Member::id);
  if (member == contents.members.end()) return;
  member->client_urls.clear();
  mvcc::WireReader attributes(mvcc::ReadBytes(update, 2));
  while (attributes.Next()) {
    if (attributes.number() == 1) member->name = attributes.bytes();
    if (attributes.number() == 2) member->client_urls.emplace_back(attributes.bytes());
  }
}

std::string StoredMember(const mvcc::Member& member) {
  Json json = {{"id", member.id}, {"peerURLs", member.peer_urls}};
  if (member.is_learner) json["isLearner"] = true;
  if (!member.name.empty()) json["name"] = member.name;
  if (!member.client_urls.empty()) json["clientURLs"] = member.client_urls;
  return DumpJson(json);
}

}  // namespace

Result<mvcc::Contents> ApplyMembershipChanges(mvcc::Contents contents, const Wal& wal,
                                              WalEntries entries) {
  for (const WalEntry& entry : entries) {
    contents.consistent_index = entry.index;
    contents.term = entry.term;
    if (entry.kind != EntryKind::kConfChange && entry.kind != EntryKind::kCluster) continue;
    WARDEN_ASSIGN_OR_RETURN(const std::string request, wal.ReadRequest(entry));
    if (entry.kind == EntryKind::kConfChange) {
      ApplyConfChange(request, contents.members);
      contents.voters.clear();
    } else if (mvcc::ReadBytes(request, 2) == "PUT") {
      ApplyV2Request(request, contents);
    } else {
      ApplyV3Request(request, contents);
    }
  }
  // Some etcd versions keep a stale member list, so prefer the base's voting members unless a
  // configuration change has invalidated them.
  if (!contents.voters.empty()) return contents;
  for (const mvcc::Member& member : contents.members) {
    if (!member.is_learner) contents.voters.push_back(member.id);
  }
  return contents;
}

datadir::BucketEdits MembershipEdits(const mvcc::Contents& contents) {
  std::vector<datadir::BucketEntry> puts = {
      {"meta", "consistent_index", datadir::BigEndian64(contents.consistent_index.value_or(0))}};
  for (const mvcc::Member& member : contents.members) {
    puts.push_back({"members", FormatId(member.id), StoredMember(member)});
  }
  if (!contents.cluster_version.empty())
    puts.push_back({"cluster", "clusterVersion", contents.cluster_version});
  if (!contents.storage_version.empty())
    puts.push_back({"meta", "storageVersion", contents.storage_version});
  if (contents.term && VersionAtLeast(contents.cluster_version, 3, 5)) {
    puts.push_back({"meta", "term", datadir::BigEndian64(*contents.term)});
    puts.push_back(
        {"meta", "confState", DumpJson({{"voters", contents.voters}, {"auto_leave", false}})});
  }

  datadir::BucketEdits edits;
  edits.emptied = {"members"};
  edits.dropped_of_meta = {"term", "confState", "storageVersion"};
  edits.Add(std::move(puts));
  return edits;
}

}  // namespace warden::salvage
