#include <algorithm>
#include <memory>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/cli/connection.h"
#include "exporter/cli/output.h"
#include "exporter/diagnosis/endpoints.h"

namespace warden::cli {
namespace {

const Row kHealthHeader = {"ENDPOINT", "HEALTH", "TOOK", "ERROR"};

struct HealthFlags {
  ConnectionFlags connection;
  FormatFlag format;
};

int RunHealth(Console& console, const HealthFlags& flags, const Clock& clock,
              const ConnectionFlags::Target& target) {
  const auto cluster = etcd::MakeCluster(target.options, clock);
  const auto observation = cluster->Observe(target.deadline);
  // The reads of the diagnosis need no user. Like etcdctl, this command also checks the login, at
  // the same time, because a member that hangs uses up the whole deadline.
  const std::vector<etcd::EndpointHealth> logins = cluster->CheckHealth(target.deadline);
  const etcd::ClusterView& view = observation->Wait();
  std::vector<std::optional<std::string>> faults = diagnosis::DiagnoseEndpoints(view);
  std::vector<Row> rows;
  Json json = Json::array();
  for (std::size_t i = 0; i < faults.size(); ++i) {
    const etcd::EndpointView& endpoint = view.endpoints[i];
    std::optional<std::string>& fault = faults[i];
    if (!fault && i < logins.size() && logins[i].error &&
        logins[i].error->reason != etcd::Reason::kLearner) {
      fault = logins[i].error->message;
    }
    const Nanoseconds took = endpoint.read ? endpoint.read->duration : endpoint.status.duration;
    rows.push_back({endpoint.endpoint.url, fault ? "false" : "true",
                    FormatDuration(std::chrono::ceil<Milliseconds>(took)), fault.value_or("")});
    json.push_back({{"endpoint", endpoint.endpoint.url},
                    {"healthy", !fault},
                    {"took_seconds", ToSeconds(took)},
                    {"error", fault ? Json(*fault) : Json(nullptr)}});
  }
  Print(console, flags.format.format(), kHealthHeader, rows, json);
  return std::ranges::none_of(faults, [](const auto& fault) { return fault.has_value(); })
             ? kSuccess
             : kFailed;
}

}  // namespace

Run DeclareHealth(CLI::App& app) {
  auto flags = std::make_shared<HealthFlags>();
  flags->connection.Declare(app, "5s");
  flags->format.Declare(app);
  return OnTarget(std::move(flags), RunHealth);
}

}  // namespace warden::cli
