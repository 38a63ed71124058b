#include "exporter/doctor/running_daemon.h"

#include <fmt/core.h>

#include <algorithm>
#include <random>
#include <vector>

#include "exporter/base/act_as_owner.h"
#include "exporter/base/env.h"
#include "exporter/base/host.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/offsite/share.h"

namespace warden::doctor {
namespace {

// Unlike /tmp and /run, this directory is writable for every user and with a read-only root, and
// systemd's sandbox shares it with the host.
constexpr const char* kSharedMemory = "/dev/shm";

// NOLINTNEXTLINE(bugprone-exception-escape): the JSON library throws only if memory runs out.
struct DaemonReply {
  Status status = {};
  DaemonReport report = {};

  void ListFields(RecordFields& fields) {
    fields("status", status);
    fields("listen_address", report.listen_address);
    fields("web_config_file", report.web_config_file);
    fields("credentials_directory", report.credentials_directory);
    fields("own_metrics", report.own_metrics);
    fields("config_digest", report.config_digest, Presence::kAdded);
    fields("readings", report.readings, Presence::kOptional);
    fields("maintenance", report.maintenance);
    fields("idle_since", report.idle_since);
    fields("serves_tls", report.serves_tls);
  }
};

// Does not resolve the file itself: in a ConfigMap, its target changes with every update.
Files::Path ResolveConfigDirectory(const Files::Path& file) {
  std::error_code error;
  const Files::Path directory =
      std::filesystem::canonical(Files::Path(".") / file.parent_path(), error);
  return error ? file : directory / file.filename();
}

// The possible paths of the socket, without their random suffix. A hash keeps them short.
std::vector<Files::Path> SocketPrefixes(const Files::Path& config_file,
                                        const config::ClusterConfig& cluster) {
  Sha256 hash;
  if (!config_file.empty()) {
    hash.Add(ResolveConfigDirectory(config_file).native());
  } else if (!cluster.endpoints.empty()) {
    hash.Add(cluster.endpoints.front().url);
  }
  const std::string name = fmt::format(".etcd-warden-{}-", FormatHex(hash.Digest().substr(0, 8)));
  if (!IsInstalledConfig(config_file)) return {Files::Path(kSharedMemory) / name};
  // A static pod has its own /dev/shm, but shares the state directory with its node.
  return {Files::Path(kStateDirectory) / name, Files::Path(kSharedMemory) / name};
}

Result<std::vector<Files::Path>> ListSockets(const Files::Path& prefix) {
  WARDEN_ASSIGN_OR_RETURN(const auto entries, MachineFiles().ListNames(prefix.parent_path()));
  std::vector<Files::Path> sockets;
  for (const DirectoryEntry& entry : entries) {
    if (entry.name.starts_with(prefix.filename().native()))
      sockets.push_back(prefix.parent_path() / entry.name);
  }
  return sockets;
}

Status RemoveStaleSockets(const Files::Path& prefix) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<Files::Path> sockets, ListSockets(prefix));
  for (const Files::Path& socket : sockets) {
    if (LocalClient().Connect(socket).status().code() == Code::kNotFound)
      MachineFiles().Remove(socket).IgnoreError("it can belong to another user");
  }
  return {};
}

// Any user can start a daemon, so only users who already control the command's input are trusted.
bool IsTrustedUser(unsigned user, const Files::Path& config_file,
                   const config::ClusterConfig& cluster) {
  if (user == 0 || user == EffectiveUser()) return true;
  if (user == OwnerOnTheWay(kStateDirectory).user) return true;
  if (!config_file.empty() && user == OwnerOnTheWay(config_file).user) return true;
  return cluster.backup && user == OwnerOnTheWay(cluster.backup->directory).user;
}

Result<DaemonReport> QuerySocket(const Files::Path& socket, const Files::Path& config_file,
                                 const config::ClusterConfig& cluster, DaemonTopic topic,
                                 const Deadline& deadline) {
  const LocalClient client;
  WARDEN_ASSIGN_OR_RETURN(const unsigned user, client.Connect(socket));
  if (!IsTrustedUser(user, config_file, cluster)) {
    return Status(
        Code::kPermissionDenied,
        fmt::format("it runs as user {}, who owns neither the configuration nor the backups", user),
        "if this is your daemon, run the command as that user");
  }
  Json request = Json::object();
  if (topic == DaemonTopic::kCluster) request["cluster"] = cluster.name;
  WARDEN_ASSIGN_OR_RETURN(const std::string text, client.Ask(DumpJson(request), deadline));
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseJson(text));
  WARDEN_ASSIGN_OR_RETURN(DaemonReply reply, ReadRecord<DaemonReply>(json));
  WARDEN_RETURN_IF_ERROR(reply.status);
  return std::move(reply.report);
}

DaemonReply ReplyTo(const std::string& text, const Reporter& reporter) {
  const Result<ParsedJson> request = ParseJson(text);
  if (!request.ok()) return {.status = request.error()};
  Result<DaemonReport> report = reporter(FindString(*request, "cluster"));
  if (!report.ok()) return {.status = report.error()};
  return {.report = *std::move(report)};
}

}  // namespace

void MaintenanceReport::ListFields(RecordFields& fields) {
  fields("read", read);
  fields("idle_since", idle_since);
  fields("exported_until", exported_until);
  fields("scrapes", scrapes);
}

bool IsInstalledConfig(const Files::Path& file) {
  return ResolveConfigDirectory(file) == ResolveConfigDirectory(kInstalledConfig);
}

std::string ConfigDigest(const config::ValidConfig& config) {
  Sha256 hash;
  hash.Add(config.shown());
  return FormatHex(hash.Digest());
}

Result<DaemonReport> AskDaemon(const Files::Path& config_file, const config::ClusterConfig& cluster,
                               DaemonTopic topic, const Deadline& deadline) {
  Status failure(Code::kNotFound, "no daemon with this configuration was found here");
  std::vector<Files::Path> prefixes = SocketPrefixes(config_file, cluster);
  if (const Files::Path target = FollowLinks(MachineFiles(), config_file); target != config_file)
    std::ranges::move(SocketPrefixes(target, cluster), std::back_inserter(prefixes));
  for (const Files::Path& prefix : prefixes) {
    const auto report = std::make_shared<DaemonReport>();
    const auto query = [=]() -> Status {
      WARDEN_ASSIGN_OR_RETURN(const std::vector<Files::Path> sockets, ListSockets(prefix));
      Status last(Code::kNotFound, "no socket is in use");
      // A stale socket, or that of an untrusted user, must not hide the real daemon.
      for (const Files::Path& socket : sockets) {
        Result<DaemonReport> response = QuerySocket(socket, config_file, cluster, topic, deadline);
        if (response.ok()) {
          *report = *std::move(response);
          return {};
        }
        if (response.error().code() != Code::kNotFound) last = response.error();
      }
      return last;
    };
    // The state directory can be on a disk that hangs.
    const Status queried = offsite::AccessShare(prefix.parent_path(), query, deadline);
    if (queried.ok()) return std::move(*report);
    if (queried.code() != Code::kNotFound)
      failure = queried.WithContext("the daemon cannot be queried");
  }
  if (failure.Is(kAccessDenied)) return failure.WithRemedy("run the command with sudo");
  return failure;
}

Result<std::unique_ptr<LocalServer>> ServeReports(const Files::Path& config_file,
                                                  const config::ClusterConfig& cluster,
                                                  const Reporter& reporter) {
  const auto handle = [reporter](const std::string& request) {
    return DumpJson(WriteRecord(ReplyTo(request, reporter)));
  };
  Status failure(Code::kFailedPrecondition, "no directory is available for the socket");
  for (const Files::Path& prefix : SocketPrefixes(config_file, cluster)) {
    // In a backup directory, the socket would be reported as a foreign file.
    if (cluster.backup && cluster.backup->directory / prefix.filename() == prefix) continue;
    RemoveStaleSockets(prefix).IgnoreError("clients skip stale sockets");
    // With a fixed name, another user could take it first.
    auto server = LocalServer::Start(
        fmt::format("{}{:08x}.sock", prefix.native(), std::random_device{}()), handle);
    if (server.ok()) return server;
    failure = server.error();
  }
  return failure;
}

}  // namespace warden::doctor
