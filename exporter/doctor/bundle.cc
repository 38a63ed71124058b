#include "exporter/doctor/bundle.h"

#include <fmt/core.h>

#include "exporter/base/redact.h"
#include "exporter/base/text.h"
#include "exporter/doctor/allowed_fields.h"
#include "exporter/doctor/allowed_logs.h"
#include "exporter/doctor/installed_service.h"
#include "exporter/doctor/tarball.h"
#include "exporter/etcd/observe_all.h"
#include "exporter/health/incident_store.h"
#include "exporter/machine/etcd_log.h"
#include "exporter/machine/installed.h"

namespace warden::doctor {
namespace {

constexpr int kBundleFormat = 1;

using BundleParts = std::map<std::string, Result<std::string>>;

std::string FormatBundleJson(const Json& json) {
  return DumpJson(json, 2) + "\n";
}

Result<std::string> CollectConfig(const config::ValidConfig* config) {
  if (config == nullptr) return Status(Code::kNotFound, "no configuration is in use");
  config::Problems problems;
  const auto root = config::ReadYaml(config->shown_to_strangers(), problems);
  if (root == nullptr) return Status(Code::kDataLoss, "cannot read the configuration");
  return FormatBundleJson(FilterConfig(*root));
}

Result<std::string> CollectIncidents(const config::ClusterConfig& cluster, Files& files) {
  if (!cluster.backup) return Status(Code::kNotFound, "incidents need a backup directory");
  WARDEN_ASSIGN_OR_RETURN(const auto stored,
                          IfPresent(health::LoadIncidents(files, cluster.backup->directory)));
  if (!stored) return Status(Code::kNotFound, "no incident has been recorded");
  Json incidents = Json::array();
  for (const diagnosis::Incident& incident : *stored) {
    Json events = Json::array();
    for (const diagnosis::Event& event : incident.events) {
      events.push_back({{"began", FormatTime(event.began)},
                        {"ended", TimeOrNull(event.ended)},
                        {"finding", FilterFinding(event.finding)}});
    }
    incidents.push_back({{"began", FormatTime(incident.began)},
                         {"ended", TimeOrNull(incident.ended)},
                         {"events", std::move(events)}});
  }
  return FormatBundleJson(incidents);
}

// The JSON of `status` and of the status page is not reused, because it quotes error messages.
Json SummarizeEndpoint(const etcd::EndpointView& endpoint) {
  Json summary{{"endpoint", Redact(endpoint.endpoint.url)}};
  if (endpoint.certificate) {
    summary["certificate_not_after"] = FormatTime(endpoint.certificate->leaf_not_after);
    summary["chain_not_after"] = FormatTime(endpoint.certificate->chain_not_after);
  }
  if (!endpoint.status.ok()) {
    const etcd::RpcError& error = *endpoint.status.error;
    summary["error"] = etcd::ReasonName(error.reason);
    if (error.reason == etcd::Reason::kTls) {
      summary["tls_fault"] = etcd::TlsFaultName(error.tls_fault);
    }
    return summary;
  }

  const etcd::MemberStatus& status = *endpoint.status.value;
  summary["version"] = status.version;
  summary["cluster_id"] = FormatId(status.cluster_id);
  summary["member_id"] = FormatId(status.member_id);
  summary["learner"] = status.is_learner;
  summary["revision"] = status.revision;
  summary["raft"] = {{"leader_id", FormatId(status.leader_id)},
                     {"term", status.raft_term},
                     {"index", status.raft_index},
                     {"applied_index", status.raft_applied_index}};
  summary["database"] = {{"bytes", status.db_bytes}, {"in_use_bytes", status.db_in_use_bytes}};
  return summary;
}

Result<std::string> CollectMetrics(const Result<std::string>& page) {
  WARDEN_RETURN_IF_ERROR(page.status());
  return FilterMetrics(*page);
}

// A member without a quorum can still serve metrics, so every endpoint is tried.
void CollectMembers(const config::ClusterConfig& cluster, const std::string& folder,
                    Milliseconds timeout, const Env& env, BundleParts& parts) {
  const auto client = etcd::MakeCluster(etcd::OptionsOf(cluster), env.clock);
  const auto observation = etcd::ObserveAll(*client, env.clock, timeout, env.stop);
  Json members = Json::array();
  for (const etcd::EndpointView& endpoint : observation->Wait().endpoints) {
    members.push_back(SummarizeEndpoint(endpoint));
    const etcd::MetricsPage page = client->ReadMetrics(endpoint.endpoint, env.After(timeout));
    Result<std::string> text = page.text;
    if (!page.reading.metrics.ok()) text = page.reading.metrics.error();
    parts.emplace(fmt::format("{}/member-{}.prom", folder, members.size()), CollectMetrics(text));
  }
  parts.emplace(folder + "/members.json",
                FormatBundleJson({{"cluster", cluster.name}, {"members", std::move(members)}}));
}

Result<std::string> CollectLog(const machine::EtcdLog& log) {
  WARDEN_RETURN_IF_ERROR(log.failure);
  if (log.lines.empty()) return Status(Code::kNotFound, "the log is empty or needs root");
  std::string text;
  for (const std::string& line : log.lines) text += DumpJson(FilterLogLine(line)) + "\n";
  return text;
}

void CollectLogs(const std::vector<std::string>& log_files, Files& files, BundleParts& parts) {
  parts.emplace("logs/etcd-warden.jsonl", CollectLog(machine::ReadServiceLog(kServiceName)));
  for (std::size_t i = 0; i < log_files.size(); ++i) {
    parts.emplace(fmt::format("logs/file-{}.jsonl", i + 1),
                  CollectLog(machine::ReadLogFile(files, log_files[i])));
  }

  auto installed = machine::FindInstalled(files, machine::ThisMachine());
  if (installed.ok()) {
    std::erase_if(*installed, [](const machine::InstalledEtcd& etcd) {
      return etcd.runner == machine::Runner::kProcess;
    });
    if (installed->empty()) installed = Status(Code::kNotFound, "no etcd service or static pod");
  }
  if (!installed.ok()) {
    parts.emplace("logs/etcd-1.jsonl", installed.error());
    return;
  }
  for (std::size_t i = 0; i < installed->size(); ++i) {
    parts.emplace(fmt::format("logs/etcd-{}.jsonl", i + 1),
                  CollectLog(machine::ReadEtcdLog(files, (*installed)[i])));
  }
}

BundleParts CollectParts(const BundleRequest& request, const Env& env) {
  Json findings = Json::array();
  for (const Finding& finding : request.findings) findings.push_back(FilterFinding(finding));

  BundleParts parts;
  parts.emplace("version.txt", request.version + "\n");
  parts.emplace("findings.json", FormatBundleJson(findings));
  parts.emplace("config.json", CollectConfig(request.config));
  parts.emplace("etcd-warden.prom", CollectMetrics(request.daemon_metrics));
  for (std::size_t i = 0; i < request.clusters.size(); ++i) {
    const std::string folder = fmt::format("cluster-{}", i + 1);
    CollectMembers(*request.clusters[i], folder, request.timeout, env, parts);
    parts.emplace(folder + "/incidents.json", CollectIncidents(*request.clusters[i], env.files));
  }
  CollectLogs(request.log_files, env.files, parts);
  return parts;
}

}  // namespace

Result<Bundle> MakeBundle(const BundleRequest& request, const Env& env) {
  Bundle bundle;
  std::map<std::string, std::string> files;
  Json missing = Json::object();
  for (const auto& [name, part] : CollectParts(request, env)) {
    if (part.ok()) {
      files[name] = *part;
    } else {
      bundle.missing[name] = part.error();
      missing[name] = FindKnownPhrases(part.error().cause());
    }
  }
  if (env.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");

  const WallTime now = env.clock.Now();
  files["bundle.json"] = FormatBundleJson(
      {{"schema", kBundleFormat}, {"created", FormatTime(now)}, {"missing", std::move(missing)}});
  WARDEN_ASSIGN_OR_RETURN(bundle.archive, MakeTarball("etcd-warden-bundle", files, now));
  return bundle;
}

}  // namespace warden::doctor
