#include "exporter/app/backups.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "exporter/app/bearer.h"
#include "exporter/app/scrape.h"
#include "exporter/backup/local_forms.h"
#include "exporter/base/json.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/report.h"

namespace warden::app {
namespace {

constexpr std::size_t kClassBytesMax = 128;
constexpr std::string_view kApiUser = "api";  // a program that sent the token
constexpr std::chrono::hours kHour{1};

// The destinations that have a copy of the backup.
Json CopiesOf(const ClusterRuntime& cluster, const std::string& id) {
  Json copies = Json::array();
  if (!cluster.copier) return copies;
  for (const auto& destination : cluster.copier->destinations()) {
    const auto copy = destination->store().Find(id).IgnoreError("only known copies are listed");
    if (!copy) continue;
    copies.push_back({{"destination", destination->config().name},
                      {"file", copy->stored->file},
                      {"size_bytes", copy->stored->size_bytes},
                      {"proof", copy->stored->proof}});
  }
  return copies;
}

// One page of the answer, filled up to `room` backups.
struct BackupPage {
  std::size_t room = kBackupsListed;
  bool with_names = false;  // of keys, users and roles
  // The page begins after this backup of this cluster; both are empty for the first page.
  std::string after_cluster;
  std::string after_id;

  Json backups = Json::array();
  Json strangers = Json::array();
  std::string last;  // "prod/ID": of the last backup in it
  bool has_more = false;
};

Result<BackupPage> ReadPage(const http::Request& request) {
  BackupPage page{.with_names = !request.user.empty()};
  if (const std::string limit = http::QueryValue(request, "limit"); !limit.empty()) {
    const auto room = ParseNumberIn<std::size_t>(limit, 1, kBackupsListed);
    if (!room) {
      return Status(Code::kInvalidArgument,
                    "limit must be a number from 1 to " + std::to_string(kBackupsListed));
    }
    page.room = *room;
  }
  const std::string after = http::QueryValue(request, "after");
  if (after.empty()) return page;
  const std::size_t slash = after.find('/');
  page.after_cluster = after.substr(0, slash);
  page.after_id = slash == std::string::npos ? "" : after.substr(slash + 1);
  if (backup::IsId(page.after_id)) return page;
  return Status(Code::kInvalidArgument,
                "after must be the value of `next` from a previous response");
}

// Returns the index of the first backup of the next page: it follows `after_id`, or is the newest
// older backup if `after_id` has been deleted.
std::size_t FindBegin(const backup::Summary& listing, const std::string& after_id) {
  if (after_id.empty()) return 0;
  const std::vector<backup::Brief>& all = listing.backups;
  const auto last = std::ranges::find(all, after_id, &backup::Brief::id);
  if (last != all.end()) return static_cast<std::size_t>(last - all.begin()) + 1;
  const auto older =
      std::ranges::find_if(all, [&](const backup::Brief& each) { return each.id < after_id; });
  return static_cast<std::size_t>(older - all.begin());
}

Json DescribeBackup(const backup::Manifest& backup, const backup::Summary& listing, Json copies,
                    bool with_names) {
  Json json = backup::ToListedJson(backup);
  if (!with_names && json.contains("contents")) {
    json["contents"] = snapshot::WithoutNames(std::move(json["contents"]));
  }
  json["copies"] = std::move(copies);
  if (const backup::Brief* original = listing.OriginalOf(backup::Brief::Of(backup))) {
    json["duplicate_of"] = original->id;
  }
  return json;
}

void AppendStranger(const ClusterRuntime& cluster, const backup::Stranger& stranger,
                    BackupPage& page) {
  if (page.strangers.size() >= kBackupsListed) return;
  page.strangers.push_back({{"cluster", cluster.config.name},
                            {"name", ToValidUtf8(stranger.name)},
                            {"reason", stranger.reason},
                            {"damaged", stranger.damaged}});
}

void AppendBackups(const ClusterRuntime& cluster, Files& files, BackupPage& page) {
  const std::string after_id = std::exchange(page.after_id, "");
  const auto summary = cluster.worker->summary().Read(backup::Freshness::kNames);
  if (!summary.ok()) {
    const std::string directory = cluster.worker->directory().string();
    return AppendStranger(cluster, {directory, summary.error().message(), true}, page);
  }
  const backup::SummaryPtr& listing = *summary;
  const std::size_t begin = FindBegin(*listing, after_id);
  for (std::size_t i = begin; i < listing->backups.size(); ++i) {
    page.has_more = page.backups.size() == page.room;
    if (page.has_more) return;
    const std::string& id = listing->backups[i].id;
    auto backup = backup::ReadManifest(files, cluster.worker->directory(), id);
    if (backup.status().code() == Code::kNotFound) continue;  // it was deleted just now
    if (!backup.ok()) {
      AppendStranger(cluster, {backup::ManifestName(id), backup.error().message(), true}, page);
      continue;
    }
    backup->local = listing->backups[i].local;
    page.backups.push_back(
        DescribeBackup(*backup, *listing, CopiesOf(cluster, id), page.with_names));
    page.last = cluster.config.name + "/" + id;
  }
  // The earlier page with the last backup of this cluster has the strangers.
  if (!after_id.empty() && begin == listing->backups.size()) return;
  for (const backup::Stranger& stranger : listing->strangers) {
    AppendStranger(cluster, stranger, page);
  }
}

Status Wrong(const std::string& what) {
  return Status(Code::kInvalidArgument, what);
}

// An unknown field is an error: whoever misspells "hold" must not believe that it holds.
Result<backup::Order> ParseOrder(std::string_view body) {
  backup::Order order;
  if (Trim(body).empty()) return order;
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseJson(body));
  if (!json.is_object()) return Wrong("the request body is not a JSON object");
  for (const auto& [key, value] : json.items()) {
    if (key == "class" && value.is_string()) {
      order.backup_class = value.get<std::string>();
      const bool is_name = !order.backup_class.empty() &&
                           order.backup_class.size() <= kClassBytesMax &&
                           HasOnly(order.backup_class, "_.:-");
      if (!is_name)
        return Wrong("class: is not a valid name").WithRemedy("use letters, digits, _ . : and -");
    } else if (key == "hold" && value.is_string()) {
      WARDEN_ASSIGN_OR_RETURN(const Milliseconds hold, ParseDuration(value.get<std::string>()));
      order.hold = std::chrono::ceil<Seconds>(hold);
      if (order.hold > config::kHoldMax) return Wrong("hold: must be 10y or less");
    } else if (key == "all_members" && value.is_boolean()) {
      order.action = value.get<bool>() ? config::RuleAction::kSnapshotAllMembers
                                       : config::RuleAction::kSnapshot;
    } else {
      return Wrong("\"" + ToSingleLine(key, 64) +
                   "\": is unknown or has the wrong type; the fields are class (a name), hold (a "
                   "duration), all_members (true or false)");
    }
  }
  return order;
}

// Under one lock, so that two requests at once are not both the last that may come.
Result<std::string> ReserveOverHttp(Runtime& runtime, const ClusterRuntime& cluster,
                                    backup::JobRequest request) {
  MutexLock lock(runtime.decision_mutex());
  const WallTime now = runtime.env().clock.Now();
  const std::vector<backup::Job> jobs = cluster.worker->History();
  const auto asked = std::ranges::count_if(jobs, [&](const backup::Job& job) {
    return !job.trigger.by.empty() && job.created <= now && now < job.created + kHour;
  });
  const int most = runtime.config()->api.max_backups_per_hour;
  if (asked >= most) {
    return Status(Code::kOutOfRange,
                  "request a backup of " + cluster.config.name + ": " + std::to_string(most) +
                      " backups were requested within the last hour, which is the limit "
                      "api.max_backups_per_hour",
                  Remedy("wait, or use ", {"backup take"}));
  }
  return cluster.worker->Reserve(std::move(request));
}

}  // namespace

http::Response ListBackups(Runtime& runtime, const http::Request& request) {
  Result<BackupPage> page = ReadPage(request);
  if (!page.ok()) return http::ErrorResponse(400, page.error().message());
  const std::string wanted = http::QueryValue(request, "cluster");
  if (!wanted.empty() && !runtime.FindCluster(wanted)) {
    return http::ErrorResponse(404, "the configuration has no such cluster");
  }
  const Permits::Permit permit = runtime.Admit();
  if (!permit) return BusyResponse();
  bool begun = page->after_cluster.empty();
  for (const auto& cluster : runtime.clusters()) {
    begun = begun || cluster->config.name == page->after_cluster;
    const bool is_wanted = wanted.empty() || cluster->config.name == wanted;
    if (!begun || !is_wanted || !cluster->worker || page->has_more) continue;
    AppendBackups(*cluster, runtime.env().files, *page);
  }
  Json json{{"backups", std::move(page->backups)}, {"strangers", std::move(page->strangers)}};
  if (page->has_more) json["next"] = page->last;
  return http::JsonResponse(json);
}

std::optional<http::Response> AuthenticateApi(Runtime& runtime, const http::Request& request) {
  const auto& token = runtime.config()->api.bearer_token;
  if (!token) {
    return http::ErrorResponse(
        403, "this endpoint is disabled because api.bearer_token_file is not set");
  }
  return CheckBearer(runtime.env(), request, *token, "api");
}

http::Response RequestBackup(Runtime& runtime, const http::Request& request,
                             std::string_view rest) {
  constexpr std::string_view kSuffix = "/backups";
  if (!rest.ends_with(kSuffix)) return http::ErrorResponse(404, "no such page");
  rest.remove_suffix(kSuffix.size());
  const std::shared_ptr<ClusterRuntime> cluster = runtime.FindCluster(rest);
  if (!cluster || !cluster->worker) {
    return http::ErrorResponse(404, cluster ? "the cluster has no backup section"
                                            : "the configuration has no such cluster");
  }
  Result<backup::Order> order = ParseOrder(request.body);
  if (!order.ok()) return http::ErrorResponse(400, order.error().message());
  const Result<backup::Job> job =
      AskForBackup(runtime, *cluster,
                   {.trigger = {.kind = backup::TriggerKind::kManual, .by = std::string(kApiUser)},
                    .order = *std::move(order)});
  if (!job.ok()) return http::ErrorResponse(CodeOfAsking(job.error()), job.error().message());
  return http::JsonResponse({{"job", backup::ToJson(*job)}}, 202);
}

int CodeOfAsking(const Status& failure) {
  return failure.code() == Code::kOutOfRange ? 429 : 503;
}

Result<backup::Job> AskForBackup(Runtime& runtime, const ClusterRuntime& cluster,
                                 backup::JobRequest request) {
  const std::string by = request.trigger.by;
  WARDEN_ASSIGN_OR_RETURN(const std::string id,
                          ReserveOverHttp(runtime, cluster, std::move(request)));
  const std::optional<backup::Job> job = cluster.worker->Find(id);
  if (const Status stored = cluster.worker->Confirm(id); !stored.ok()) {
    runtime.env().log.Log(LogLevel::kError, "cannot store a requested backup", {{"error", stored}});
    return stored;
  }
  runtime.env().log.Log(LogLevel::kInfo, "backup requested over HTTP",
                        {{"etcd_cluster", cluster.config.name}, {"job", id}, {"by", by}});
  return *job;
}

}  // namespace warden::app
