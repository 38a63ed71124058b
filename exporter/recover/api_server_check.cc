#include "exporter/recover/api_server_check.h"

#include <algorithm>
#include <map>

#include "exporter/base/environment.h"
#include "exporter/base/text.h"
#include "exporter/machine/member_node.h"
#include "exporter/machine/settings_files.h"
#include "exporter/machine/systemd.h"

namespace warden::recover {
namespace {

constexpr const char* kAdminKubeconfig = "/etc/kubernetes/admin.conf";
constexpr Seconds kKubectlTimeout{30};

// Returns the start of a command that talks to this host's API server, or why there is none.
Result<std::vector<std::string>> FindKubectl(const machine::InstalledEtcd& etcd, Files& files) {
  if (etcd.distribution == machine::kK0s) {
    // k0s points this kubeconfig at its own API server, and rewrites it at each start.
    const Files::Path kubeconfig = etcd.data_dir.parent_path() / "pki/admin.conf";
    return std::vector<std::string>{etcd.distribution_binary, "kubectl", "--kubeconfig",
                                    kubeconfig};
  }
  const machine::ApiServerFiles server = machine::ReadApiServer(files);
  WARDEN_RETURN_IF_ERROR(server.failure);
  if (!server.is_here) return Refusal("no API server runs there as a static pod");
  if (!FindProgram("kubectl")) return Refusal("kubectl is not in PATH");
  if (!machine::MayExist(files, kAdminKubeconfig))
    return Refusal(std::string(kAdminKubeconfig) + " is missing");
  return KubectlFor(server.url);
}

Result<std::string> GetFromApiServer(std::vector<std::string> command, const std::string& path,
                                     const std::stop_token& stop) {
  command.insert(command.end(), {"get", "--raw", path});
  return machine::ReadOutput(command, kKubectlTimeout, stop);
}

// The response has the Secret's values, so it must not get into a message.
Result<bool> ReadOneSecret(const std::vector<std::string>& kubectl, const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const std::string response,
                          GetFromApiServer(kubectl, "/api/v1/secrets?limit=1", stop));
  const Result<ParsedJson> list = ParseJson(response);
  const ParsedJson* items = list.ok() ? FindField(*list, "items") : nullptr;
  if (items == nullptr) return Refusal("the response is not a list of Secrets");
  return !items->empty();
}

machine::ApiServerFiles ReadApiServerWith(const machine::K0sFiles& k0s,
                                          const machine::FileReader& read) {
  return k0s.pki.empty() ? machine::ReadSavedApiServer(read) : machine::ReadK0sApiServer(read, k0s);
}

}  // namespace

void FileTexts::File::ListFields(RecordFields& fields) {
  fields("path", path);
  fields("text", text);
  fields("failure", failure);
}

void FileTexts::ListFields(RecordFields& fields) {
  fields("files", files);
  fields("k0s_pki", k0s.pki, Presence::kAdded);
  fields("k0s_encryption_file", k0s.encryption_file, Presence::kAdded);
}

void ApiServerResult::ListFields(RecordFields& fields) {
  fields("unchecked", unchecked);
}

FileTexts FileTexts::OfApiServer(Files& host, const machine::InstalledEtcd& etcd) {
  constexpr std::size_t kBytesMax = std::size_t{1} << 20;
  FileTexts read{.k0s = etcd.k0s_files.value_or(machine::K0sFiles())};
  ReadApiServerWith(read.k0s, [&](const Files::Path& path) {
    Result<std::string> text = host.ReadAll(path, kBytesMax);
    read.files.push_back({path, text.ok() ? *text : "", text.status()});
    return text;
  });
  return read;
}

machine::ApiServerFiles FileTexts::Parse() const {
  return ReadApiServerWith(k0s, [&](const Files::Path& path) -> Result<std::string> {
    const auto file = std::ranges::find(files, path.string(), &File::path);
    if (file == files.end()) return Status(Code::kNotFound, path.string() + " was not sent");
    WARDEN_RETURN_IF_ERROR(file->failure);
    return file->text;
  });
}

// The kubeconfig leads to a load balancer, which hides a broken API server behind a working one.
// kubeadm's serving certificates lack the loopback address, but always have this name.
std::vector<std::string> KubectlFor(const std::string& url) {
  return {"kubectl", "--kubeconfig", kAdminKubeconfig, "--server=" + url,
          "--tls-server-name=kubernetes"};
}

Result<ApiServerResult> AwaitOwnApiServer(const machine::InstalledEtcd& etcd, Milliseconds timeout,
                                          const Env& env) {
  const Result<std::vector<std::string>> kubectl = FindKubectl(etcd, env.files);
  if (!kubectl.ok()) return ApiServerResult{kubectl.error().message()};

  bool has_secret = false;
  const auto describe_failure = [&]() -> Result<std::string> {
    const Status ready = GetFromApiServer(*kubectl, "/readyz", env.stop).status();
    const Result<bool> read = ready.ok() ? ReadOneSecret(*kubectl, env.stop) : Result<bool>(ready);
    if (read.ok()) {
      has_secret = *read;
      return std::string();
    }
    Pause(Seconds(1), env.stop);  // kubectl is slow to start, and the API server needs the CPU
    return (ready.ok() ? "Secrets cannot be read: " : "the API server is not ready: ") +
           ToSingleLine(read.error().message());
  };
  const auto probes = machine::MakeNodeProbes({}, "", env.clock);
  WARDEN_RETURN_IF_ERROR(machine::WaitFor({env, *probes, timeout}, describe_failure,
                                          "check the log and the keys of its kube-apiserver"));
  return ApiServerResult{has_secret ? "" : "the API server is ready, but has no Secret to read"};
}

Result<std::vector<std::string>> AwaitApiServers(AgentPool& agents, const Indexes& members,
                                                 const restore::Plan& plan,
                                                 const Options& options) {
  using Texts = std::vector<std::string>;
  const std::string skip = "--ignore " + std::string(machine::kApiServerCheck);
  if (std::ranges::count(options.ignored, machine::kApiServerCheck) > 0)
    return Texts{skip + " skips this check"};
  if (options.workload) return Texts{"the API servers do not run next to these members"};

  Texts reasons(agents.survey().members.size());
  const auto await = [&](std::size_t i) {
    WARDEN_ASSIGN_OR_RETURN(const auto result,
                            agents.AskFor<ApiServerResult>(i, {.step = Step::kCheckApiServer}));
    reasons[i] = result.unchecked;
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(agents.RunOnAll("Check the API servers", members, await)
                             .WithContext("etcd is restored, but Kubernetes is not healthy")
                             .AndRemedy(skip + " skips this check"));
  std::map<std::string, Texts> names_by_reason;
  for (const restore::MemberDirectories& place : plan.places) {
    const auto member = std::ranges::find(
        members, place.name, [&](std::size_t i) { return agents.member(i).member.name; });
    const std::string reason = member == members.end() ? "the host is gone" : reasons[*member];
    if (!reason.empty()) names_by_reason[reason].push_back(place.name);
  }
  Texts unchecked;
  for (const auto& [reason, names] : names_by_reason)
    unchecked.push_back(Join(names, ", ") + ": " + reason);
  return unchecked;
}

}  // namespace warden::recover
