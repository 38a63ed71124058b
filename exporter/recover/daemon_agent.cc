#include "exporter/recover/daemon_agent.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "exporter/backup/summary_cache.h"
#include "exporter/base/record_store.h"
#include "exporter/recover/daemon_request.h"
#include "exporter/recover/direct_store.h"
#include "exporter/recover/link_adapters.h"
#include "exporter/recover/planning.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::recover {
namespace {

class DaemonAgent {
 public:
  DaemonAgent(remote::Link& link, config::ValidConfig config, std::stop_token stop)
      : link_(link),
        config_(std::move(config)),
        progress_(link),
        env_{.progress = progress_, .stop = std::move(stop)} {}

  Result<Json> Run(const ParsedJson& head) {
    WARDEN_ASSIGN_OR_RETURN(DaemonRequest request, ReadRecord<DaemonRequest>(head));
    BackupState state = request.state.value_or(BackupState());
    switch (request.step) {
      case DaemonStep::kListClusters:
        return WriteRecord(ListClusters());
      case DaemonStep::kOpen:
        return Open(request.cluster);
      case DaemonStep::kList: {
        ClusterSurvey found;
        store_.List(found);
        store_.AddLoss(found, env_.clock.Now());
        return WriteRecord(
            StoreListing{found.states, found.unusable_stores, found.lineage, found.loss});
      }
      case DaemonStep::kSample:
        store_.Sample(request.points, state);
        return WriteRecord(state);
      case DaemonStep::kFindDifference:
        return FindDifference(state);
      case DaemonStep::kPlan:
        return CreatePlan(std::move(request.wanted));
      case DaemonStep::kAdopt:
      case DaemonStep::kPin:
      case DaemonStep::kUndo:
        break;
    }
    WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, restore::ParsePlan(request.plan));
    if (request.step == DaemonStep::kPin) {
      WARDEN_ASSIGN_OR_RETURN(const std::string pinned, PinPlannedBackup(plan, options_, env_));
      return Json{{"pinned", pinned}};
    }
    WARDEN_RETURN_IF_ERROR(request.step == DaemonStep::kUndo
                               ? RecordUndoOfPlan(plan, options_, env_)
                               : AdoptPlan(plan, options_, env_));
    return Json::object();
  }

 private:
  ConfiguredClusters ListClusters() const {
    ConfiguredClusters list;
    for (const config::ClusterConfig& cluster : config_->clusters) {
      list.clusters.push_back({.name = cluster.name, .endpoints = {}});
      for (const config::Endpoint& each : cluster.endpoints) {
        list.clusters.back().endpoints.push_back(each.url);
      }
    }
    return list;
  }

  Result<Json> Open(const std::string& name) {
    const auto found = std::ranges::find(config_->clusters, name, &config::ClusterConfig::name);
    if (found == config_->clusters.end()) return Status(Code::kNotFound, "no cluster is " + name);
    options_.cluster = *found;
    OpenedCluster opened;
    WARDEN_ASSIGN_OR_RETURN(opened.credentials,
                            Credentials::Read(env_.files, etcd::OptionsOf(*found)));
    if (!found->backup) return WriteRecord(opened);

    ClusterSurvey survey;
    store_.AddLoss(survey, env_.clock.Now());
    opened.has_loss = survey.loss.has_value();
    const auto summary = backup::ReadSummary(env_.files, found->backup->directory)
                             .IgnoreError("the command that reads the backups reports it");
    if (summary && (*summary)->newest_good) opened.last_backup = (*summary)->newest_good->started;
    return WriteRecord(opened);
  }

  Result<Json> FindDifference(const BackupState& state) {
    const auto scratch = TemporaryDirectory::Create(env_.files, ScratchDirectory());
    const Files::Path file = scratch.ok() ? (*scratch)->path() / "records.json" : "";
    WARDEN_RETURN_IF_ERROR(link_.ReceiveFile(env_.files, file));
    WARDEN_ASSIGN_OR_RETURN(const std::string text,
                            env_.files.ReadAll(file, std::numeric_limits<std::uint32_t>::max()));
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseJson(text));
    WARDEN_ASSIGN_OR_RETURN(const mvcc::Samples samples, ReadRecord<mvcc::Samples>(json));
    return Json{{"revision", WriteValue(store_.FindDifference(state, samples.records))}};
  }

  // The command cannot query the cluster again before it stops the members, so this plan keeps no
  // leader keys.
  Result<Json> CreatePlan(restore::PlanOptions wanted) {
    if (options_.cluster.backup) wanted.source.cluster = &options_.cluster;
    if (const auto quota = options_.cluster.quota_backend_bytes) {
      wanted.cluster.quota_bytes = *quota;
    }
    wanted.current = etcd::OptionsOf(options_.cluster);
    wanted.on_verified = [&](const Files::Path& path) {
      WARDEN_ASSIGN_OR_RETURN(const auto file, snapshot::OpenStoredFile(env_.files, path));
      WARDEN_RETURN_IF_ERROR(link_.Send({{"file_follows", true}}));
      return link_.SendFile(*file);
    };
    WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, store_.CreatePlan(std::move(wanted), ""));
    return Json{{"plan", DumpJson(restore::ToJson(plan))}};
  }

  remote::Link& link_;
  const config::ValidConfig config_;
  LinkProgress progress_;
  const Env env_;
  Options options_;
  DirectBackupStore store_{options_, env_};
};

}  // namespace

Status ServeDaemonAgent(const std::string& config_file, const std::string& version,
                        const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(config::ValidConfig config, config::Load(config_file));
  Channel channel = Channel::OfStandardStreams();
  remote::Link link(channel, remote::kSilenceMax);
  DaemonAgent agent(link, std::move(config), stop);
  return ServeLink(link, version, stop, [&](const ParsedJson& head) { return agent.Run(head); });
}

}  // namespace warden::recover
