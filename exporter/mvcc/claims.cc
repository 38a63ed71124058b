#include "exporter/mvcc/claims.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "exporter/base/crc32c.h"
#include "exporter/base/text.h"
#include "exporter/mvcc/visible.h"

namespace warden::mvcc {
namespace {

// Patroni clears a failover request or synchronous mode by writing an empty JSON object.
bool IsCleared(Claim::Kind kind, std::string_view value) {
  return (kind == Claim::Kind::kPatroniSync || kind == Claim::Kind::kPatroniFailover) &&
         value.find('"') == std::string_view::npos;
}

}  // namespace

std::string_view FolderOfClaim(std::string_view key) {
  return key.substr(0, key.rfind('/') + 1);
}

std::optional<Claim::Kind> KindOfClaim(std::string_view key, std::int64_t lease) {
  const std::string_view name = key.substr(FolderOfClaim(key).size());
  if (name.size() == key.size()) return std::nullopt;
  if (name == "leader") return Claim::Kind::kPatroniLeader;
  if (name == "sync") return Claim::Kind::kPatroniSync;
  if (name == "failover") return Claim::Kind::kPatroniFailover;
  if (lease != 0 && name == FormatId(static_cast<std::uint64_t>(lease))) return Claim::Kind::kLock;
  return std::nullopt;
}

std::string_view ScopeOfPatroni(std::string_view key, std::string_view value) {
  constexpr std::size_t kSystemIdDigitsMin = 18;
  const std::string_view folder = FolderOfClaim(key);
  if (key.substr(folder.size()) == kPatroniInitializeKey && value.size() >= kSystemIdDigitsMin &&
      value.find_first_not_of("0123456789") == std::string_view::npos) {
    return folder;
  }
  if (!folder.ends_with(kPatroniMembersFolder)) return {};
  const std::string_view scope = folder.substr(0, folder.size() - kPatroniMembersFolder.size());
  const bool is_member = value.find("\"conn_url\"") != std::string_view::npos;
  return is_member && scope.ends_with('/') ? scope : std::string_view();
}

Result<std::vector<Claim>> FindClaims(const KeySpace& keys, std::int64_t revision,
                                      const std::stop_token& stop) {
  std::map<std::string, Claim, std::less<>> live;
  std::set<std::string, std::less<>> scopes;
  const auto visit = [&](const Entry& entry) {
    const Record& record = entry.record;
    if (record.revision.main > revision) return false;
    if (const auto old = live.find(record.key); old != live.end()) live.erase(old);
    const std::optional<Claim::Kind> kind = KindOfClaim(record.key, record.lease);
    if (kind && !record.is_tombstone && !IsCleared(*kind, record.value)) {
      live.emplace(record.key, Claim{.kind = *kind,
                                     .key = std::string(record.key),
                                     .value = std::string(record.value),
                                     .mod_revision = record.revision.main});
    }
    const std::string_view scope = ScopeOfPatroni(record.key, record.value);
    if (!scope.empty()) scopes.emplace(scope);
    return true;
  };
  WARDEN_RETURN_IF_ERROR(keys.ForEach(visit, stop));
  std::vector<Claim> claims;
  for (auto& [key, claim] : live) {
    // Patroni writes only text, and a restore plan can store only text.
    const bool is_of_patroni = scopes.contains(FolderOfClaim(key)) && ToValidUtf8(key) == key;
    if (is_of_patroni || claim.kind == Claim::Kind::kLock) claims.push_back(std::move(claim));
  }
  std::stable_partition(claims.begin(), claims.end(),
                        [](const Claim& each) { return each.kind != Claim::Kind::kLock; });
  return claims;
}

Result<std::uint32_t> HashAliveWithout(const KeySpace& keys, std::int64_t revision,
                                       std::span<const std::string> deleted,
                                       const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const VisibleRecords visible, FindVisible(keys, revision, stop));
  Crc32c crc;
  crc.Add(kKeyBucket);
  WARDEN_RETURN_IF_ERROR(keys.ForEach(
      [&](const Entry& entry) {
        if (visible.Contains(entry.number) &&
            !std::binary_search(deleted.begin(), deleted.end(), entry.record.key)) {
          crc.Add(entry.raw);
        }
        return entry.record.revision.main <= revision;
      },
      stop));
  return crc.value();
}

}  // namespace warden::mvcc
