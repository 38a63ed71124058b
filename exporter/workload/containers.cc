#include "exporter/workload/containers.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/mutex.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/switch_user.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/machine/listens.h"
#include "exporter/remote/link.h"
#include "exporter/workload/client.h"

namespace warden::workload {
namespace {

constexpr const char* kMountedBinary = "/etcd-warden";
constexpr const char* kMountedScratch = "/etcd-warden-scratch";
constexpr const char* kMemberUserVariable = "WARDEN_MEMBER_USER";
// A start script can fail once or twice while the other members are still starting.
constexpr std::int64_t kRestartsOfCrashLoop = 5;

// A dynamically linked binary also needs this host's libraries. etcd is static, so they do not
// affect it.
Words MountOwnBinary(Files& files, const Files::Path& binary) {
  Words flags = {"--volume", binary.string() + ":" + kMountedBinary + ":ro"};
  const Result<std::string> maps = files.ReadAll("/proc/self/maps", std::size_t{1} << 22);
  if (maps.ok() && maps->find("/libc.so") == std::string::npos) return flags;
  for (const std::string directory : {"/lib", "/lib64", "/usr/lib"}) {
    if (Exists(files, directory).IgnoreError("the engine reports a bad mount") == false) continue;
    flags.insert(flags.end(), {"--volume", Join({directory, directory, "ro"}, ":")});
  }
  return flags;
}

// False on the engines' default networks, which do not resolve container names. The host network
// needs no names, because its members use the host's addresses.
bool IsOnUserOrHostNetwork(const EtcdContainer& member) {
  return member.network != "bridge" && member.network != "podman" && member.network != "default" &&
         member.network != "slirp4netns" && member.network != "pasta";
}

// Whether the containers in a network of the member reach it by this name or address.
bool HasAddress(const EtcdContainer& member, const std::string& host) {
  const auto is_in = [&](const ParsedJson& network) {
    return std::ranges::count(FindStrings(network, "Aliases"), host) > 0 ||
           TextAt(network, "IPAddress") == host ||
           TextAt(network, "IPAMConfig/IPv4Address") == host;
  };
  return host == member.name ||
         std::ranges::any_of(At(member.object, "NetworkSettings/Networks"), is_in);
}

std::vector<std::string> UrlsOfContainer(const EtcdContainer& member) {
  if (member.network == "host") return machine::ClientUrlsOf(member.etcd);
  std::vector<std::string> urls;
  if (!member.published.empty()) urls.push_back(member.published);
  // The member list shows the container by its name in the network.
  for (const std::string& url : member.etcd.client_urls) {
    const Result<machine::HostAndPort> address = machine::ParseHostAndPort(url);
    if (address.ok() && HasAddress(member, address->host)) urls.push_back(url);
  }
  return urls;
}

std::string DescribeContainerState(const ParsedJson& state) {
  Words parts = {TextAt(state, "Status")};
  if (const auto code = FindInteger(state, "ExitCode").value_or(0); code != 0)
    parts.push_back("code " + std::to_string(code));
  if (At(state, "OOMKilled") == true) parts.emplace_back("OOMKilled");
  if (!TextAt(state, "Error").empty()) parts.push_back(ToSingleLine(TextAt(state, "Error")));
  return Join(parts, ", ");
}

class Containers final : public Workload {
 public:
  Containers(Files& files, ContainerCluster cluster)
      : files_(files), cluster_(std::move(cluster)), engine_({cluster_.engine}) {}

  std::string Name() const override { return cluster_.members.front().workload.source; }

  std::vector<Replica> ListReplicas() const override {
    std::vector<Replica> replicas;
    replicas.reserve(cluster_.members.size());
    for (const EtcdContainer& each : cluster_.members)
      replicas.push_back(
          {each.workload.source, each.etcd.name.empty() ? "default" : each.etcd.name});
    return replicas;
  }

  Result<std::vector<Daemon>> ListDaemons() const override {
    std::vector<Daemon> daemons;
    for (const ParsedJson& object : cluster_.daemons) {
      const std::string name = Files::Path(TextAt(object, "Name")).filename();
      const std::string stopped =
          "it is not running; start this container, or add --destination and --key-file";
      daemons.push_back({"container/" + name, engine_.Argv({"exec", "-i", name, "etcd-warden"}),
                         At(object, "State/Running") == true ? "" : stopped});
    }
    return daemons;
  }

  std::vector<machine::DownEtcd> ListDown() const override {
    std::vector<machine::DownEtcd> down;
    for (const EtcdContainer& member : cluster_.members) {
      // Docker also sets State/Running while a container waits for its restart.
      const ParsedJson& state = At(member.object, "State");
      const bool is_running = TextAt(state, "Status") == "running";
      if (is_running && FindInteger(member.object, "RestartCount").value_or(0) == 0) continue;
      machine::EtcdLog log = machine::MakeEtcdLog(ReadLog(TextAt(member.object, "Id")),
                                                  engine_.ShellLine({"logs", member.name}));
      // In a crash loop, the container is running for as long as its start script takes.
      if (is_running && !machine::FindEtcdEnd(log.lines)) continue;
      down.push_back({.source = member.workload.source,
                      .runner = machine::Runner::kWorkload,
                      .name = member.etcd.name,
                      .urls = UrlsOfContainer(member),
                      .is_running = false,
                      .state = is_running ? "restarting" : DescribeContainerState(state),
                      .log = std::move(log)});
    }
    return down;
  }

  Findings CheckStorage() const override {
    Words names;
    Findings unknown;
    for (const EtcdContainer& member : cluster_.members) {
      if (member.lacks_volume) {
        names.push_back(member.workload.source);
      } else if (member.etcd.data_dir.empty()) {
        // A mounted volume does not guarantee that etcd writes to it.
        unknown.push_back({.severity = Severity::kWarning,
                           .subject = "storage",
                           .found = fmt::format("the data of {} may not be in a volume: {}",
                                                member.workload.source, member.etcd.unknown)});
      }
    }
    if (names.empty()) return unknown;
    return {{.severity = Severity::kWarning,
             .subject = "storage",
             .found = fmt::format("the data of {} is not in a volume: recreating a container "
                                  "deletes it, and `recover` cannot access it",
                                  Join(names, ", ")),
             .advice = {"follow \"Move the data to volumes\" in ", {"help", {"compose"}}}}};
  }

  bool Serves(const std::string& url, bool is_from_daemon) const override {
    const Result<machine::HostAndPort> asked = machine::ParseHostAndPort(url);
    if (!asked.ok()) return false;
    const bool is_local = asked->host == "localhost" || asked->host == "0.0.0.0";
    const std::string host = is_local ? "127.0.0.1" : asked->host;
    const std::string address = host + ":" + std::to_string(asked->port);
    return std::ranges::any_of(cluster_.members, [&](const EtcdContainer& each) {
      const auto is_same = [&](const std::string& own) { return own.ends_with("//" + address); };
      if (each.network == "host") return std::ranges::any_of(each.etcd.client_urls, is_same);
      if (!is_from_daemon) return each.published == address;
      return HasAddress(each, host);
    });
  }

  std::string DescribeStop() const override {
    return "containers: " + cluster_.engine +
           " stops and starts them; their settings are not changed";
  }
  std::vector<std::string> ListRisks() const override { return {}; }

  Result<Helper> StartHelper(const std::string& place, bool /*is_preview*/,
                             const std::stop_token& stop) override {
    const EtcdContainer& member = MemberAt(place);
    if (const Status refusal = CheckSurvivesRestart(member); !refusal.ok()) {
      // Users apply each of these remedies by recreating the container.
      const Remedy warning("recreating a container deletes any data outside its volumes (see ",
                           {"help", {"compose"}}, "). Once the data is safe, ");
      return refusal.WithRemedy(warning.Then(refusal.remedy()));
    }
    const std::string name = member.name + "-etcd-warden";
    WARDEN_RETURN_IF_ERROR(AwaitEndOfHelper(name, stop));
    WARDEN_ASSIGN_OR_RETURN(const Files::Path binary, files_.ReadLink("/proc/self/exe"));
    WARDEN_ASSIGN_OR_RETURN(const Files::Path scratch, MakeScratch(place));
    Words words = {"run",          "--rm",         "--interactive",  "--name",
                   name,           "--log-driver", "none",           "--no-healthcheck",
                   "--entrypoint", kMountedBinary, "--volumes-from", member.name};
    const auto add = [&words](const char* flag, const std::string& value) {
      if (!value.empty()) words.insert(words.end(), {flag, value});
    };
    add("--network", IsOnUserOrHostNetwork(member) ? member.network : "host");
    add("--user", "0");
    add("--env", fmt::format("{}={}", kMemberUserVariable, TextAt(member.object, "Config/User")));
    add("--security-opt", "label=disable");
    add("--volume", scratch.string() + ":" + kMountedScratch);
    add("--env", std::string("TMPDIR=") + kMountedScratch);
    std::ranges::move(MountOwnBinary(files_, binary), std::back_inserter(words));
    words.push_back(TextAt(member.object, "Image"));
    Helper helper{.command = engine_.Argv(words), .etcd = member.workload};
    if (member.network != "host")
      helper.etcd.address = IsOnUserOrHostNetwork(member) ? ChooseName(member) : member.published;
    helper.etcd.stop_command = engine_.ShellLine({"stop", member.name});
    helper.etcd.start_command = engine_.ShellLine({"start", member.name});
    helper.etcd.log_command = engine_.ShellLine({"logs", member.name});
    return helper;
  }

  // The engine removes the container when its agent has ended.
  Status RemoveHelper(const std::string& place) override WARDEN_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    scratches_.erase(place);
    return {};
  }

  Result<std::string> Execute(machine::Control control, const std::string& place,
                              bool /*has_quorum*/, const std::stop_token& stop) override {
    // Using the ID keeps the command from affecting a recreated container with the same name.
    const std::string id = TextAt(MemberAt(place).object, "Id");
    switch (control) {
      case machine::Control::kReadLog:
        return ReadLog(id);
      case machine::Control::kStop:
        WARDEN_RETURN_IF_ERROR(Stop(id, stop));
        return std::string();
      case machine::Control::kStart:
        WARDEN_RETURN_IF_ERROR(Start(id));
        return std::string();
      case machine::Control::kDescribeExit:
        return DescribeExit(id);
      default:
        return std::string();
    }
  }

 private:
  Result<std::string> ReadLog(const std::string& id) const {
    const std::string lines = std::to_string(machine::kLogTailLines);
    return engine_.Run({"logs", "--timestamps", "--tail", lines, id}, {.includes_stderr = true});
  }

  Result<ParsedJson> Inspect(const std::string& id) const {
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson found, engine_.Get({"container", "inspect", id}));
    return found.empty() ? ParsedJson::object() : found.front();
  }

  Status Start(const std::string& id) WARDEN_EXCLUDES(mutex_) {
    WARDEN_RETURN_IF_ERROR(engine_.Run({"start", id}).status());
    const MutexLock lock(mutex_);
    restarts_at_start_.erase(id);
    return {};
  }

  // Restarts are counted from the first call after a start.
  Result<std::string> DescribeExit(const std::string& id) WARDEN_EXCLUDES(mutex_) {
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson container, Inspect(id));
    const ParsedJson& state = At(container, "State");
    const std::string status = TextAt(state, "Status");
    const std::int64_t restarts = FindInteger(container, "RestartCount").value_or(0);

    const MutexLock lock(mutex_);
    const std::int64_t before = restarts_at_start_.emplace(id, restarts).first->second;
    const bool is_looping = status != "running" && restarts - before >= kRestartsOfCrashLoop;
    const bool has_ended = status == "exited" || status == "dead" || is_looping;
    return has_ended ? DescribeContainerState(state) : std::string();
  }

  const EtcdContainer& MemberAt(const std::string& place) const {
    return *std::ranges::find_if(
        cluster_.members, [&](const EtcdContainer& each) { return each.workload.source == place; });
  }

  // Prefers the service name, because certificates contain it rather than Compose's container name.
  std::string ChooseName(const EtcdContainer& member) const {
    const std::string service =
        FindString(At(member.object, "Config/Labels"), "com.docker.compose.service").value_or("");
    const auto has_it = [&](const EtcdContainer& each) { return HasAddress(each, service); };
    const bool is_unique = !service.empty() && has_it(member) &&
                           std::ranges::count_if(cluster_.members, has_it) == 1 &&
                           std::ranges::count(member.shared_aliases, service) == 0;
    return is_unique ? service : member.name;
  }

  Status CheckSurvivesRestart(const EtcdContainer& member) const {
    if (At(member.object, "HostConfig/AutoRemove") == true) {
      return {Code::kFailedPrecondition, "stopping the container would delete it",
              "create it without --rm"};
    }
    for (const std::string& url : member.etcd.client_urls) {
      const Result<machine::HostAndPort> own = machine::ParseHostAndPort(url);
      if (!own.ok() || std::ranges::count(member.shared_aliases, own->host) == 0) continue;
      return {Code::kFailedPrecondition,
              "another etcd in the network " + member.network + " also has the name " + own->host,
              "connect the members to a dedicated network"};
    }
    if (IsOnUserOrHostNetwork(member)) return {};
    if (cluster_.members.size() > 1) {
      return {Code::kFailedPrecondition,
              "a multi-member cluster on the default bridge network is not supported",
              "run the members on a user-defined network, or on the host network"};
    }
    if (!member.published.empty()) return {};
    return {Code::kFailedPrecondition, "the container gets a new address on every start",
            "connect it to a dedicated network, or publish its client port"};
  }

  // Podman ignores a stop between a crash and the restart, so two consecutive polls must agree.
  Status Stop(const std::string& id, const std::stop_token& stop) const {
    ParsedJson before;
    return Await(Seconds(120), stop, [&]() -> Result<std::string> {
      const Status stopped = engine_.Run({"stop", id}).status();
      WARDEN_ASSIGN_OR_RETURN(const ParsedJson container, Inspect(id));
      const ParsedJson& state = At(container, "State");
      const bool is_over =
          TextAt(state, "Status") == "exited" || TextAt(state, "Status") == "created";
      if (std::exchange(before, state) == state && is_over) return std::string();
      return stopped.ok() ? "the engine keeps restarting the container" : stopped.message();
    });
  }

  // The container name acts as a lock. The agent of a killed command finishes its step before it
  // exits.
  Status AwaitEndOfHelper(const std::string& name, const std::stop_token& stop) const {
    Status ended = Await(remote::kSilenceMax + Seconds(10), stop, [&]() -> Result<std::string> {
      const Result<ParsedJson> found = engine_.Get({"container", "inspect", name});
      if (!found.ok() || found->empty()) return std::string();
      if (At(found->front(), "State/Running") != true)
        engine_.Run({"rm", name}).IgnoreError("the next round checks the result");
      return name + " still runs";
    });
    if (ended.code() != Code::kDeadlineExceeded) return ended;
    return {Code::kAlreadyExists, "another recovery is using this container",
            "run the command again when it has finished"};
  }

  // The user of the container may write the inner directory. No other user can reach it.
  Result<Files::Path> MakeScratch(const std::string& place) WARDEN_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    WARDEN_ASSIGN_OR_RETURN(scratches_[place],
                            TemporaryDirectory::Create(files_, ScratchDirectory()));
    const Files::Path inner = scratches_[place]->path() / "scratch";
    WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(inner));
    std::error_code error;
    std::filesystem::permissions(inner, std::filesystem::perms::all, error);
    if (error) return Status(Code::kPermissionDenied, inner.string() + ": " + error.message());
    return inner;
  }

  Files& files_;
  const ContainerCluster cluster_;
  const Client engine_;
  Mutex mutex_;
  std::map<std::string, std::int64_t> restarts_at_start_ WARDEN_GUARDED_BY(mutex_);
  std::map<std::string, std::unique_ptr<TemporaryDirectory>> scratches_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace

Status SwitchToMemberUser(Files& files) {
  const std::string account = GetVariable(kMemberUserVariable);
  if (account.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const FileOwner owner, machine::FindContainerAccount(files, account));
  return owner.user == 0 ? Status() : SwitchUserKeepingFileAccess(owner);
}

std::unique_ptr<Workload> OpenContainers(Files& files, ContainerCluster cluster) {
  return std::make_unique<Containers>(files, std::move(cluster));
}

}  // namespace warden::workload
