#include <algorithm>
#include <memory>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/cli/cluster/endpoint.h"
#include "exporter/cli/command.h"
#include "exporter/cli/output/output.h"
#include "exporter/diagnosis/endpoints.h"

namespace warden::cli {
namespace {

const Row kHealthHeader = {"ENDPOINT", "HEALTH", "TOOK", "ERROR"};

struct HealthFlags {
  ConnectionFlags connection;
  FormatFlag format;
};

struct CheckedEndpoint {
  std::string url;
  std::optional<std::string> fault;
  Nanoseconds took{};
};

std::vector<CheckedEndpoint> CheckEndpoints(etcd::Cluster& cluster, const Deadline& deadline) {
  const auto observation = cluster.Observe(deadline);
  // The reads of the diagnosis need no user. Like etcdctl, this command also checks the login, at
  // the same time, because a member that hangs uses up the whole deadline.
  const std::vector<etcd::EndpointHealth> logins = cluster.CheckHealth(deadline);
  const etcd::ClusterView& view = observation->Wait();
  std::vector<std::optional<std::string>> faults = diagnosis::DiagnoseEndpoints(view);
  std::vector<CheckedEndpoint> checked;
  for (std::size_t i = 0; i < faults.size(); ++i) {
    const etcd::EndpointView& endpoint = view.endpoints[i];
    std::optional<std::string>& fault = faults[i];
    if (!fault && i < logins.size() && logins[i].error &&
        logins[i].error->reason != etcd::Reason::kLearner) {
      fault = logins[i].error->message;
    }
    checked.push_back({endpoint.endpoint.url, fault,
                       endpoint.read ? endpoint.read->duration : endpoint.status.duration});
  }
  return checked;
}

bool AreHealthy(const std::vector<CheckedEndpoint>& checked) {
  return std::ranges::none_of(checked, [](const auto& each) { return each.fault.has_value(); });
}

int RunHealth(Console& console, const HealthFlags& flags, const Clock& clock,
              const ConnectionFlags::Target& target) {
  const auto checked = CheckEndpoints(*etcd::MakeCluster(target.options, clock), target.deadline);
  std::vector<Row> rows;
  Json json = Json::array();
  for (const auto& [url, fault, took] : checked) {
    rows.push_back({url, fault ? "false" : "true",
                    FormatDuration(std::chrono::ceil<Milliseconds>(took)), fault.value_or("")});
    json.push_back({{"endpoint", url},
                    {"healthy", !fault},
                    {"took_seconds", ToSeconds(took)},
                    {"error", fault ? Json(*fault) : Json(nullptr)}});
  }
  Print(console, flags.format.format(), kHealthHeader, rows, json);
  return AreHealthy(checked) ? kSuccess : kFailed;
}

int RunEndpointHealth(Console& console, const HealthFlags& flags, const Clock& clock,
                      const ConnectionFlags::Target& target) {
  const auto cluster = ConnectToChosen(flags.connection, target, clock);
  if (!cluster.ok()) return Fail(console, kFailed, cluster.error());
  const auto checked = CheckEndpoints(**cluster, AfterTimeout(target, clock));
  const Format format = flags.format.format();
  EtcdctlOutput output{.header = kHealthHeader};
  for (const auto& [url, fault, duration] : checked) {
    const std::string took = FormatDuration(std::chrono::ceil<Milliseconds>(duration));
    output.rows.push_back({url, fault ? "false" : "true", took, fault.value_or("")});
    output.json.push_back({{"endpoint", url}, {"health", !fault}, {"took", took}});
    if (fault) output.json.back()["error"] = *fault;
    output.AddField("Endpoint", url);
    output.AddField("Health", !fault);
    output.fields += "\"Took\" : " + took + "\n\"Error\" : " + fault.value_or("") + "\n\n";
    if (format != Format::kSimple) continue;
    // These are the words of etcdctl, whose proposal is a read, too.
    if (fault) {
      console.err << url << " is unhealthy: failed to commit proposal: " << *fault << "\n";
    } else {
      console.out << url << " is healthy: successfully committed proposal: took = " << took << "\n";
    }
  }
  if (format != Format::kSimple) output.Print(console, format);
  if (AreHealthy(checked)) return kSuccess;
  return Fail(
      console, kFailed,
      {Code::kUnavailable, "unhealthy cluster", Remedy("run ", {"status"}, " for the cause")});
}

}  // namespace

Run DeclareEndpointHealth(CLI::App& app) {
  auto flags = std::make_shared<HealthFlags>();
  flags->connection.Declare(app, "5s", {.limits_requests = true, .has_all_members = true});
  flags->format.Declare(app, kEtcdctlFormats);
  app.footer("Use `status` to find out why a member is unhealthy.");
  return OnTarget(std::move(flags), RunEndpointHealth, setup::IfConfigDenied::kUseDefaultAddress);
}

Run DeclareHealth(CLI::App& app) {
  auto flags = std::make_shared<HealthFlags>();
  flags->connection.Declare(app, "5s");
  flags->format.Declare(app);
  app.footer("Use `status` to find out why a member is unhealthy.");
  return OnTarget(std::move(flags), RunHealth, setup::IfConfigDenied::kUseDefaultAddress);
}

}  // namespace warden::cli
