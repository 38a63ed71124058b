#include "exporter/recover/daemon_client.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/workload/client.h"

namespace warden::recover {

bool DaemonClient::Open(const workload::Workload& workload, const std::string& version) {
  const Result<bool> monitors = Connect(workload, version);
  if (!monitors.ok()) daemon_.failure = monitors.error().message();
  return monitors.ok() && *monitors;
}

Status DaemonClient::failure() const {
  if (daemon_.failure.empty()) return {};
  return {Code::kUnavailable, daemon_.place + " cannot be queried: " + daemon_.failure};
}

Result<bool> DaemonClient::Connect(const workload::Workload& workload, const std::string& version) {
  if (!daemon_.failure.empty()) return Status(Code::kUnavailable, daemon_.failure);
  WARDEN_ASSIGN_OR_RETURN(scratch_, TemporaryDirectory::Create(env_.files, ScratchDirectory()));
  std::vector<std::string> command = daemon_.command;
  command.insert(command.end(), {remote::kAgentCommand, "--backups", daemon_.config_file});
  WARDEN_ASSIGN_OR_RETURN(connection_, remote::Connection::Start(std::move(command), timeout_));
  if (connection_->version() != version) {
    return Status(Code::kFailedPrecondition, "it has etcd-warden " + connection_->version(),
                  "use the same version here");
  }
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson response, Ask({.step = DaemonStep::kListClusters}));
  WARDEN_ASSIGN_OR_RETURN(const auto list, ReadRecord<ConfiguredClusters>(response));
  const auto is_served = [&](const std::string& url) {
    return workload.Serves(url, true) || (daemon_.is_sidecar && machine::IsLoopbackUrl(url));
  };
  for (const ConfiguredCluster& cluster : list.clusters) {
    if (std::ranges::none_of(cluster.endpoints, is_served)) continue;
    cluster_ = cluster.name;
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson opened,
                            Ask({.step = DaemonStep::kOpen, .cluster = cluster_}));
    WARDEN_ASSIGN_OR_RETURN(opened_, ReadRecord<OpenedCluster>(opened));
    return true;
  }
  return false;
}

Result<ParsedJson> DaemonClient::Ask(const DaemonRequest& request, const ReadableFile* file) {
  WARDEN_RETURN_IF_ERROR(failure());
  remote::Link& link = connection_->link();
  Status status = link.Send(WriteRecord(request));
  if (status.ok() && file != nullptr) status = link.SendFile(*file);
  Status stored;
  while (status.ok()) {
    const Result<remote::Message> message = link.Receive();
    status = message.status();
    if (!status.ok()) break;
    const ParsedJson& head = message->head;
    if (const ParsedJson* result = FindField(head, "result")) {
      return stored.ok() ? Result<ParsedJson>(*result) : stored;
    }
    if (head.contains("file_follows")) stored = link.ReceiveFile(env_.files, SnapshotFile());
    if (const auto note = FindString(head, "note")) env_.progress.Note(*note);
  }
  return connection_->Explain(status);
}

std::vector<std::string> DaemonClient::CommandFor(const std::vector<std::string>& words) const {
  std::vector<std::string> command = daemon_.command;
  command.insert(command.end(), words.begin(), words.end());
  command.insert(command.end(), {"--config.file", daemon_.config_file, "--cluster", cluster_});
  return command;
}

Result<restore::Plan> DaemonClient::CreatePlan(const restore::PlanOptions& wanted) {
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson response,
                          Ask({.step = DaemonStep::kPlan, .wanted = wanted}));
  WARDEN_ASSIGN_OR_RETURN(restore::Plan plan,
                          restore::ParsePlan(FindString(response, "plan").value_or("")));
  WARDEN_RETURN_IF_ERROR(wanted.on_verified(SnapshotFile()));
  if (!wanted.is_preview) plan.snapshot.file = SnapshotFile();
  return plan;
}

Result<std::string> DaemonClient::TakeBackup() const {
  WARDEN_RETURN_IF_ERROR(failure());
  const std::vector<std::string> command = CommandFor({"backup", "take", "-w", "json"});
  const workload::Client client({command.front()});
  WARDEN_ASSIGN_OR_RETURN(const std::string output,
                          client.Run({command.begin() + 1, command.end()},
                                     {.limit = std::chrono::ceil<Seconds>(timeout_)}));
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson jobs, ParseJson(output));
  if (jobs.empty()) return Status(Code::kUnknown, "`backup take` printed no job");
  return Join(FindStrings(jobs.front(), "backup_ids"), " ") + " in " + daemon_.place;
}

}  // namespace warden::recover
