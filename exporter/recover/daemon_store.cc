#include "exporter/recover/daemon_store.h"

#include <algorithm>
#include <tuple>

#include "exporter/base/memory_file.h"
#include "exporter/base/text.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recover {
namespace {

// A sidecar that lost its volume can have a recent backup of an empty cluster, even with new
// writes. The one that saw the loss has the old data.
auto RankListing(const std::pair<std::string, StoreListing>& listing) {
  const std::vector<BackupState>& states = listing.second.states;
  if (states.empty()) return std::tuple(false, false, false, WallTime());
  const BackupState& latest = states.front();
  return std::tuple(latest.destination.empty(), latest.history.has_writes(),
                    listing.second.loss.has_value(), latest.time);
}

void AddStateOnce(const BackupState& state, ClusterSurvey& survey) {
  const auto is_same = [&](const BackupState& other) {
    return other.Place() == state.Place() && other.backup_id == state.backup_id;
  };
  const auto listed = std::ranges::find_if(survey.states, is_same);
  if (listed == survey.states.end()) {
    survey.states.push_back(state);
  } else if (state.revision() > listed->revision()) {
    *listed = state;
  }
}

}  // namespace

void AddListings(std::vector<std::pair<std::string, StoreListing>> listings,
                 ClusterSurvey& survey) {
  std::ranges::stable_sort(listings, std::greater(), RankListing);
  std::vector<backup::RestoredCluster> restores;
  for (auto& [place, listing] : listings) {
    for (BackupState& state : listing.states) {
      state.daemon = place;
      AddStateOnce(state, survey);
    }
    for (UnusableStore& store : listing.unusable_stores) {
      store.daemon = place;
      const bool is_listed =
          std::ranges::any_of(survey.unusable_stores, [&](const UnusableStore& other) {
            return other.daemon != store.daemon && other.Place() == store.Place() &&
                   other.failure.ok() == store.failure.ok();
          });
      if (!is_listed) survey.unusable_stores.push_back(store);
    }
    for (const backup::RestoredCluster& restore : listing.lineage.restores()) {
      if (std::ranges::count(restores, restore) == 0) restores.push_back(restore);
    }
    if (!survey.loss) survey.loss = listing.loss;
  }
  std::stable_partition(survey.states.begin(), survey.states.end(),
                        [](const BackupState& state) { return state.destination.empty(); });
  std::ranges::stable_sort(restores, std::greater(), &backup::RestoredCluster::at);
  survey.lineage = backup::Lineage(std::move(restores));
}

std::unique_ptr<DaemonStore> DaemonStore::Find(const workload::Workload& workload,
                                               const std::string& version, Milliseconds timeout,
                                               const Env& env) {
  Result<std::vector<workload::Daemon>> daemons = workload.ListDaemons();
  if (!daemons.ok())
    daemons = std::vector{workload::Daemon{"etcd-warden", {}, daemons.error().message()}};

  auto store = std::make_unique<DaemonStore>(env);
  std::unique_ptr<DaemonClient> unknown;  // may monitor another cluster
  for (const workload::Daemon& daemon : *daemons) {
    auto client = std::make_unique<DaemonClient>(daemon, timeout, env);
    const bool monitors = client->Open(workload, version);
    const bool has_failed = !client->failure().ok();
    if (monitors || (has_failed && daemon.is_sidecar)) {
      store->clients_.push_back(std::move(client));
    } else if (has_failed && !unknown) {
      unknown = std::move(client);
    }
  }
  if (store->clients_.empty() && !unknown) return nullptr;
  if (store->clients_.empty()) store->clients_.push_back(std::move(unknown));

  std::ranges::stable_sort(store->clients_, std::greater(), [](const auto& client) {
    const OpenedCluster& opened = client->opened();
    return std::tuple(client->failure().ok(), opened.has_loss, opened.last_backup);
  });
  return store;
}

DaemonClient& DaemonStore::ClientAt(const std::string& place) {
  return **std::ranges::find(clients_, place, &DaemonClient::place);
}

void DaemonStore::List(ClusterSurvey& survey) {
  std::vector<std::pair<std::string, StoreListing>> listings;
  for (const auto& client : clients_) {
    const Result<ParsedJson> response = client->Ask({.step = DaemonStep::kList});
    const auto read = response.ok() ? ReadRecord<StoreListing>(*response) : response.error();
    StoreListing listing = read.ok() ? *read : StoreListing();
    if (!read.ok()) listing.unusable_stores.push_back({"", read.error()});
    listings.emplace_back(client->place(), std::move(listing));
  }
  AddListings(std::move(listings), survey);
  // "latest" must be resolved by the daemon with the most recent data.
  const std::vector<BackupState>& states = survey.states;
  std::ranges::stable_sort(clients_, {}, [&](const auto& client) {
    return std::ranges::find(states, client->place(), &BackupState::daemon) - states.begin();
  });
}

void DaemonStore::Sample(const mvcc::SamplePoints& points, BackupState& state) {
  const auto response =
      ClientAt(state.daemon).Ask({.step = DaemonStep::kSample, .state = state, .points = points});
  const auto sampled = response.ok() ? ReadRecord<BackupState>(*response) : response.error();
  if (!sampled.ok()) return;  // without samples, the comparison says "unknown"
  state.history.samples = sampled->history.samples;
  state.history.auth = sampled->history.auth;
}

std::optional<std::int64_t> DaemonStore::FindDifference(
    const BackupState& state, const std::vector<mvcc::RecordDigest>& records) {
  const auto compare = [&]() -> Result<ParsedJson> {
    WARDEN_ASSIGN_OR_RETURN(const auto text,
                            MemoryFile::Create(DumpJson(WriteRecord(mvcc::Samples{records, {}}))));
    WARDEN_ASSIGN_OR_RETURN(const auto file, env_.files.Open(text->path()));
    return ClientAt(state.daemon)
        .Ask({.step = DaemonStep::kFindDifference, .state = state}, file.get());
  };
  const Result<ParsedJson> response = compare();
  if (response.ok()) return FindInteger(*response, "revision");
  env_.progress.Note("RISK the data was not compared with the backups: " +
                     response.error().message());
  return std::nullopt;
}

Result<restore::Plan> DaemonStore::CreatePlan(restore::PlanOptions wanted,
                                              const std::string& daemon) {
  // A snapshot file is on this host, so no daemon is needed.
  if (!recovery_point::NamesBackup(wanted.source.source)) {
    return restore::CreatePlan(std::move(wanted), env_);
  }
  if (!daemon.empty()) return ClientAt(daemon).CreatePlan(wanted);
  // Another daemon's "latest" would be older data.
  if (wanted.source.source == recovery_point::kLatest && !wanted.source.target.given())
    return clients_.front()->CreatePlan(wanted);
  Status failure;
  for (const auto& client : clients_) {
    Result<restore::Plan> plan = client->CreatePlan(wanted);
    if (plan.ok() && !failure.ok()) {
      env_.progress.Note("using the backups in " + client->place() +
                         ", because another replica failed: " + failure.cause());
    }
    if (plan.ok() || plan.error().Is(recovery_point::kTimelineInDoubt)) return plan;
    // The daemon that has the backup gives the more useful error.
    const bool is_better =
        failure.code() == Code::kNotFound && plan.error().code() != Code::kNotFound;
    if (failure.ok() || is_better) failure = plan.error();
  }
  return failure;
}

Status DaemonStore::Adopt(const restore::Plan& plan) {
  return SendToAll(
      DaemonStep::kAdopt, plan,
      {"after the restore, run ", {"backup adopt", {"--cluster-id", FormatId(plan.cluster.id)}}});
}

Status DaemonStore::RecordUndo(const restore::Plan& plan) {
  return SendToAll(DaemonStep::kUndo, plan, {"after the undo, run ", {"backup adopt"}});
}

Result<std::string> DaemonStore::PinSource(const restore::Plan& plan) {
  const DaemonRequest request{.step = DaemonStep::kPin, .plan = DumpJson(restore::ToJson(plan))};
  Status failure;
  for (const auto& client : clients_) {
    const Result<ParsedJson> response = client->Ask(request);
    if (!response.ok()) failure = response.error().WithContext("pin the backup");
    const ParsedJson* pinned = response.ok() ? FindField(*response, "pinned") : nullptr;
    std::string text;
    if (pinned != nullptr && ReadValue(*pinned, text) && !text.empty()) return text;
  }
  WARDEN_RETURN_IF_ERROR(failure);
  return std::string();
}

Status DaemonStore::SendToAll(DaemonStep step, const restore::Plan& plan, const Remedy& otherwise) {
  const DaemonRequest request{.step = step, .plan = DumpJson(restore::ToJson(plan))};
  Status failure;
  std::vector<std::string> places;
  for (const auto& client : clients_) {
    const Status adopted = client->Ask(request).status();
    if (adopted.ok()) continue;
    failure = adopted;
    places.push_back(client->place());
  }
  if (!failure.remedy().empty()) return failure;
  return failure.WithRemedy(otherwise.Then(" in " + Join(places, " and ")));
}

}  // namespace warden::recover
