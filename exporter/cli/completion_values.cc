#include "exporter/cli/completion_values.h"

#include <set>
#include <sstream>
#include <string>

#include "exporter/backup/catalogue.h"
#include "exporter/base/text.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/etcd/survey.h"
#include "exporter/manual/pages.h"

namespace warden::cli {
namespace {

constexpr std::size_t kBackupCompletionsMax = 50;
constexpr Seconds kMemberLookupTime{1};

std::string FlagOfQuery(const ValueQuery& query, const std::string& name) {
  const auto found = query.flags.find(name);
  return found == query.flags.end() ? "" : found->second;
}

// Reads only file names, because a directory can have thousands of manifests.
void AddBackupIds(const Files::Path& directory, std::set<std::string>& ids) {
  const auto entries = MachineFiles().ListNames(directory).IgnoreError("nothing is offered");
  if (!entries) return;
  for (const DirectoryEntry& entry : *entries) {
    const std::string id = entry.name.substr(0, entry.name.find('.'));
    if (backup::IsId(id) && entry.name == backup::ManifestName(id)) ids.insert(id);
  }
}

// Offers the short IDs that `backup list` prints, unless only a full ID starts with `typed`.
void OfferBackups(const config::BackupConfig& backups, const std::string& typed,
                  std::vector<Offer>& offers) {
  std::set<std::string> ids;
  AddBackupIds(backups.directory, ids);
  for (const config::DestinationConfig& each : backups.destinations)
    AddBackupIds(backups.directory / backup::kCopiesName / each.name, ids);
  for (auto id = ids.rbegin(); id != ids.rend() && offers.size() < kBackupCompletionsMax; ++id) {
    if (ShortId(*id).starts_with(typed)) {
      offers.push_back({ShortId(*id), *id});
    } else if (id->starts_with(typed)) {
      offers.push_back({*id, ""});
    }
  }
}

Result<std::vector<Offer>> OfferConfigured(const ValueQuery& query, Console& console) {
  const ConfigFlags flags(FlagOfQuery(query, "--config.file"), FlagOfQuery(query, "--cluster"));
  WARDEN_ASSIGN_OR_RETURN(const config::ValidConfig config, flags.Load(console));
  std::vector<Offer> offers;
  if (query.kind == ValueKind::kCluster) {
    for (const config::ClusterConfig& each : config->clusters) offers.push_back({each.name, ""});
    return offers;
  }
  WARDEN_ASSIGN_OR_RETURN(const auto clusters, BackupClusters(*config, flags.cluster()));
  for (const config::ClusterConfig* cluster : clusters) {
    const config::BackupConfig& backups = cluster->backup.value();
    if (query.kind == ValueKind::kBackup) {
      OfferBackups(backups, query.typed, offers);
      continue;
    }
    for (const config::DestinationConfig& each : backups.destinations)
      offers.push_back({each.name, ""});
  }
  return offers;
}

// Selects the cluster as `member list` would with the flags that have been typed so far.
Result<std::vector<Offer>> OfferMembers(const ValueQuery& query, Console& console) {
  CLI::App app;
  ConnectionFlags connection;
  connection.Declare(app, "1s");
  std::vector<std::string> reversed;  // CLI11 parses from the back
  for (const auto& [name, value] : query.flags) {
    if (app.get_option_no_throw(name) != nullptr) reversed.insert(reversed.end(), {value, name});
  }
  app.parse(reversed);

  const Clock& clock = MachineClock();
  WARDEN_ASSIGN_OR_RETURN(
      const ConnectionFlags::Target target,
      connection.Resolve(clock, console, {.if_denied = setup::IfConfigDenied::kUseDefaultAddress}));
  const auto cluster = etcd::MakeCluster(target.options, clock);
  WARDEN_ASSIGN_OR_RETURN(
      const etcd::MemberList members,
      etcd::ListMembers(*cluster, {.at = clock.Steady() + kMemberLookupTime, .stop = {}}));
  std::vector<Offer> offers;
  for (const etcd::Member& each : members) {
    // The shell inserts the word without quoting, and a member that never started has no name.
    const bool is_plain = !each.name.empty() && HasOnly(each.name, "._-");
    offers.push_back({is_plain ? each.name : FormatId(each.id), Join(each.peer_urls, ",")});
  }
  return offers;
}

}  // namespace

std::vector<Offer> ListCompletionValues(const ValueQuery& query) {
  if (query.kind == ValueKind::kTopic) {
    std::vector<Offer> offers;
    for (const manual::Page& page : manual::Pages())
      offers.push_back({std::string(page.topic), ""});
    return offers;
  }
  std::ostringstream discarded;
  Console console{.out = discarded, .err = discarded};
  const Result<std::vector<Offer>> offers = query.kind == ValueKind::kMember
                                                ? OfferMembers(query, console)
                                                : OfferConfigured(query, console);
  return offers.ok() ? *offers : std::vector<Offer>();
}

}  // namespace warden::cli
