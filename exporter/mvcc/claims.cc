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

// Returns the key up to its last slash, or nothing if it has no slash.
std::string_view FolderOfClaim(std::string_view key) {
  return key.substr(0, key.rfind('/') + 1);
}

std::optional<Claim::Kind> KindOfClaim(const Record& record) {
  const std::string_view name = record.key.substr(FolderOfClaim(record.key).size());
  if (record.is_tombstone || name.size() == record.key.size()) return std::nullopt;
  if (name == "leader") return Claim::Kind::kPatroniLeader;
  // Patroni clears a failover request or synchronous mode by writing an empty JSON object.
  const bool has_names = record.value.find('"') != std::string_view::npos;
  if (name == "sync" && has_names) return Claim::Kind::kPatroniSync;
  if (name == "failover" && has_names) return Claim::Kind::kPatroniFailover;
  if (record.lease != 0 && name == FormatId(static_cast<std::uint64_t>(record.lease))) {
    return Claim::Kind::kLock;
  }
  return std::nullopt;
}

// Returns the Patroni scope that the record identifies, with its trailing slash, or "".
std::string_view ScopeOfPatroni(const Record& record) {
  constexpr std::string_view kMembers = "members/";
  constexpr std::size_t kSystemIdDigitsMin = 18;
  const std::string_view folder = FolderOfClaim(record.key);
  if (record.key.ends_with("/initialize") && record.value.size() >= kSystemIdDigitsMin &&
      record.value.find_first_not_of("0123456789") == std::string_view::npos) {
    return folder;
  }
  if (folder.ends_with("/members/") &&
      record.value.find("\"conn_url\"") != std::string_view::npos) {
    return folder.substr(0, folder.size() - kMembers.size());
  }
  return {};
}

}  // namespace

Result<std::vector<Claim>> FindClaims(const KeySpace& keys, std::int64_t revision,
                                      const std::stop_token& stop) {
  std::map<std::string, Claim, std::less<>> live;
  std::set<std::string, std::less<>> scopes;
  const auto visit = [&](const Entry& entry) {
    const Record& record = entry.record;
    if (record.revision.main > revision) return false;
    if (const auto old = live.find(record.key); old != live.end()) live.erase(old);
    if (const std::optional<Claim::Kind> kind = KindOfClaim(record)) {
      live.emplace(record.key, Claim{.kind = *kind,
                                     .key = std::string(record.key),
                                     .value = std::string(record.value),
                                     .mod_revision = record.revision.main});
    }
    if (const std::string_view scope = ScopeOfPatroni(record); !scope.empty()) {
      scopes.emplace(scope);
    }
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
