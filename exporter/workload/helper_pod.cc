#include "exporter/workload/helper_pod.h"

#include <algorithm>
#include <array>

#include "exporter/base/text.h"
#include "exporter/remote/connection.h"
#include "exporter/workload/client.h"
#include "exporter/workload/member_pod.h"
#include "exporter/workload/workload.h"

namespace warden::workload {
namespace {

constexpr const char* kScratchVolume = "etcd-warden-scratch";
constexpr const char* kScratchMount = "/etcd-warden";
constexpr const char* kNameLabel = "app.kubernetes.io/name";
constexpr const char* kHelperLabel = "etcd-warden-helper";
constexpr int kBitnamiUser = 1001;

bool IsPersistentVolume(const ParsedJson& volume) {
  return volume.contains("persistentVolumeClaim") || volume.contains("hostPath");
}

// A second pod would get other content in an emptyDir, and needs no token.
bool IsSharedVolume(const ParsedJson& volume) {
  const ParsedJson& sources = At(volume, "projected/sources");
  const auto is_token = [](const ParsedJson& each) { return each.contains("serviceAccountToken"); };
  return IsPersistentVolume(volume) || volume.contains("secret") || volume.contains("configMap") ||
         volume.contains("csi") ||
         (sources.is_array() && std::none_of(sources.begin(), sources.end(), is_token));
}

// Resolves "status.podIP" or "metadata.labels['app']".
std::string ReadPodField(const ParsedJson& pod, std::string path) {
  const std::size_t bracket = path.find("['");
  const std::string key =
      bracket == std::string::npos ? "" : path.substr(bracket + 2, path.size() - bracket - 4);
  path = path.substr(0, bracket);
  std::ranges::replace(path, '.', '/');
  return key.empty() ? TextAt(pod, path) : FindString(At(pod, path), key).value_or("");
}

// Downward API fields must have the member's values, not the helper's.
ParsedJson CopyVariables(const ParsedJson& pod, const ParsedJson& container) {
  ParsedJson variables = ParsedJson::array();
  for (const ParsedJson& each : At(container, "env")) {
    const std::string name = TextAt(each, "name");
    const std::string field = TextAt(each, "valueFrom/fieldRef/fieldPath");
    if (name == "PATH" || name == "TMPDIR" || At(each, "valueFrom").contains("resourceFieldRef"))
      continue;
    // A missing pod has no address or node yet.
    const bool is_known = !field.empty() && (PodExists(pod) || field.starts_with("metadata."));
    variables.push_back(is_known ? ParsedJson{{"name", name}, {"value", ReadPodField(pod, field)}}
                                 : each);
  }
  variables.push_back({{"name", "TMPDIR"}, {"value", kScratchMount}});
  return variables;
}

void CopyFields(const ParsedJson& from, std::initializer_list<const char*> keys, ParsedJson& to) {
  for (const char* key : keys) {
    if (from.contains(key)) to[key] = At(from, key);
  }
}

// Both containers need the same group, or the agent cannot open the other container's etcd binary.
ParsedJson MakeContainer(const char* name, const ParsedJson& spec, const ParsedJson& container) {
  ParsedJson security = ParsedJson::object();
  if (!At(spec, "securityContext").contains("runAsGroup")) security["runAsGroup"] = 0;
  if (container.contains("securityContext")) security.update(At(container, "securityContext"));
  return {{"name", name}, {"imagePullPolicy", "IfNotPresent"}, {"securityContext", security}};
}

ParsedJson MakeAgentContainer(const ParsedJson& pod, const ParsedJson& container,
                              const std::string& image) {
  const ParsedJson& spec = At(pod, "spec");
  ParsedJson agent = MakeContainer(kAgentContainer, spec, container);
  agent["image"] = image;
  agent["command"] = {"etcd-warden", remote::kAgentCommand, kIdleFlag};
  agent["env"] = CopyVariables(pod, container);
  CopyFields(container, {"envFrom"}, agent);
  // The pod does not show the default user of etcd's image. The agent checks this guess.
  if (!At(spec, "securityContext").contains("runAsUser")) {
    machine::ProgramFlags names;
    for (const ParsedJson& each : At(container, "env")) names.emplace(TextAt(each, "name"), "");
    agent["securityContext"].emplace("runAsUser",
                                     machine::HasBitnamiScripts(names) ? kBitnamiUser : 0);
  }
  ParsedJson& mounts = agent["volumeMounts"];
  mounts.push_back({{"name", kScratchVolume}, {"mountPath", kScratchMount}});
  for (const ParsedJson& mount : At(container, "volumeMounts")) {
    if (IsSharedVolume(FindNamed(At(spec, "volumes"), TextAt(mount, "name"))))
      mounts.push_back(mount);
  }
  return agent;
}

// Returns the value of "--flag=VALUE" or "--flag VALUE"; empty if the container has neither.
std::string FindContainerFlag(const ParsedJson& container, const std::string& flag) {
  Words words = FindStrings(container, "command");
  for (std::string& word : FindStrings(container, "args")) words.push_back(std::move(word));
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i].starts_with(flag + "=")) return words[i].substr(flag.size() + 1);
    if (words[i] == flag && i + 1 < words.size()) return words[i + 1];
  }
  return "";
}

// The member's pod will join its helper on that node, so helpers also avoid each other.
void ScheduleLikeMember(const ParsedJson& member_spec, ParsedJson& spec) {
  CopyFields(member_spec,
             {"nodeSelector", "affinity", "topologySpreadConstraints", "schedulerName"}, spec);
  ParsedJson term = {{"topologyKey", "kubernetes.io/hostname"}};
  term["labelSelector"]["matchLabels"][kNameLabel] = kHelperLabel;
  spec["affinity"]["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"].push_back(
      {{"weight", 100}, {"podAffinityTerm", term}});
}

ParsedJson MakeHelperOwner(const ParsedJson& pod) {
  if (PodExists(pod)) {
    return {{"apiVersion", "v1"},
            {"kind", "Pod"},
            {"name", TextAt(pod, "metadata/name")},
            {"uid", TextAt(pod, "metadata/uid")}};
  }
  ParsedJson stateful_set = At(pod, "metadata/ownerReferences").front();
  stateful_set.erase("controller");
  return stateful_set;
}

}  // namespace

Result<ParsedJson> FindEtcdContainer(const ParsedJson& spec) {
  const ParsedJson& containers = At(spec, "containers");
  const auto may_be_etcd = [](const ParsedJson& each) {
    return TextAt(each, "name") != kAgentContainer;
  };
  if (std::count_if(containers.begin(), containers.end(), may_be_etcd) == 1)
    return *std::find_if(containers.begin(), containers.end(), may_be_etcd);
  if (const ParsedJson& named = FindNamed(containers, "etcd"); !named.is_null()) return named;
  return Status(Code::kFailedPrecondition,
                "the pods have several containers, and none is named etcd");
}

std::string ImageOf(const ParsedJson& container) {
  const std::string image = TextAt(container, "image");
  return image.substr(0, image.find(kStopMark));
}

bool HasStopHook(const ParsedJson& container) {
  const ParsedJson& hook = At(container, "lifecycle/preStop");
  const Words command = FindStrings(At(hook, "exec"), "command");
  const bool only_waits = hook.contains("sleep") ||
                          (!command.empty() && Files::Path(command.front()).filename() == "sleep");
  return !hook.is_null() && !only_waits;
}

machine::WorkloadEtcd DescribeEtcdOfPod(const ParsedJson& pod, const ParsedJson& container) {
  const std::string name = TextAt(pod, "metadata/name");
  machine::WorkloadEtcd etcd{.source = "pod/" + name,
                             .command = FindStrings(container, "command"),
                             .is_pod = true,
                             .address = TextAt(pod, "status/podIP")};
  if (etcd.address.find(':') != std::string::npos) etcd.address.clear();  // IPv6
  for (std::string& word : FindStrings(container, "args")) etcd.command.push_back(std::move(word));
  if (FindNamed(At(container, "env"), "HOSTNAME").is_null()) etcd.environment["HOSTNAME"] = name;
  for (const ParsedJson& mount : At(container, "volumeMounts")) {
    if (IsPersistentVolume(FindNamed(At(pod, "spec/volumes"), TextAt(mount, "name"))))
      etcd.volumes.emplace_back(TextAt(mount, "mountPath"));
  }
  return etcd;
}

bool MayKeepData(const ParsedJson& pod, const ParsedJson& container) {
  const machine::WorkloadEtcd etcd = DescribeEtcdOfPod(pod, container);
  std::string directory = FindContainerFlag(container, "--data-dir");
  if (directory.empty())
    directory = TextAt(FindNamed(At(container, "env"), "ETCD_DATA_DIR"), "value");
  // Only a helper can resolve variables, scripts and configuration files.
  const bool is_known = directory.starts_with('/') && directory.find('$') == std::string::npos;
  return is_known ? !machine::FindVolume(etcd, directory).empty() : !etcd.volumes.empty();
}

bool IsDaemonPod(const ParsedJson& pod) {
  if (FindString(At(pod, "metadata/labels"), kNameLabel) == "etcd-warden") return true;
  const ParsedJson& container = FindNamed(At(pod, "spec/containers"), kAgentContainer);
  return std::ranges::count(FindStrings(container, "args"), "serve") > 0;
}

std::string FindDaemonConfig(const ParsedJson& pod) {
  const ParsedJson& container = FindNamed(At(pod, "spec/containers"), kAgentContainer);
  const std::string file = FindContainerFlag(container, "--config.file");
  return file.empty() ? kDaemonConfig : file;
}

bool IsHelperPod(const ParsedJson& pod) {
  return FindString(At(pod, "metadata/labels"), kNameLabel) == kHelperLabel;
}

std::string HelperNameOf(const std::string& pod_name) {
  return pod_name + "-etcd-warden";
}

ParsedJson MakeHelperPod(const ParsedJson& pod, const ParsedJson& container,
                         const HelperImage& image) {
  const ParsedJson& own = At(pod, "spec");
  const ParsedJson agent = MakeAgentContainer(pod, container, image.name);
  ParsedJson etcd_container = MakeContainer("etcd", own, container);
  etcd_container["image"] = ImageOf(container);
  // With Always, this verifies that the registry is reachable before any member is stopped.
  CopyFields(container, {"imagePullPolicy"}, etcd_container);
  etcd_container["command"] = {"etcd", "gateway", "start", "--listen-addr=127.0.0.1:0"};
  ParsedJson spec = {{"containers", ParsedJson::array({agent, etcd_container})},
                     {"restartPolicy", "Never"},
                     {"shareProcessNamespace", true},
                     {"automountServiceAccountToken", false},
                     {"enableServiceLinks", false},
                     {"terminationGracePeriodSeconds", 1}};
  CopyFields(
      own,
      {"nodeName", "tolerations", "securityContext", "hostNetwork", "hostAliases", "dnsPolicy",
       "dnsConfig", "imagePullSecrets", "serviceAccountName", "runtimeClassName"},
      spec);
  if (!PodExists(pod)) ScheduleLikeMember(own, spec);
  // Otherwise the kubelet would change the permissions of all files while etcd uses them.
  if (At(spec, "securityContext").contains("fsGroup"))
    spec["securityContext"]["fsGroupChangePolicy"] = "OnRootMismatch";
  for (const ParsedJson& secret : image.pull_secrets) {
    if (FindNamed(At(spec, "imagePullSecrets"), TextAt(secret, "name")).is_null())
      spec["imagePullSecrets"].push_back(secret);
  }
  spec["volumes"].push_back({{"name", kScratchVolume}, {"emptyDir", ParsedJson::object()}});
  for (const ParsedJson& volume : At(own, "volumes")) {
    if (!FindNamed(At(agent, "volumeMounts"), TextAt(volume, "name")).is_null())
      spec["volumes"].push_back(volume);
  }
  const ParsedJson metadata = {{"name", HelperNameOf(TextAt(pod, "metadata/name"))},
                               {"labels", {{kNameLabel, kHelperLabel}}},
                               {"ownerReferences", ParsedJson::array({MakeHelperOwner(pod)})}};
  return {{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}, {"spec", spec}};
}

ParsedJson WithResources(ParsedJson helper, const ParsedJson& container, HelperSize size) {
  for (ParsedJson& each : helper["spec"]["containers"]) {
    if (size == HelperSize::kSameAsMember) {
      CopyFields(container, {"resources"}, each);
      continue;
    }
    ParsedJson limits = ParsedJson::object();
    if (TextAt(each, "name") == kAgentContainer) {
      CopyFields(At(container, "resources/limits"), {"cpu", "memory"}, limits);
    } else {
      limits = {{"cpu", "100m"}, {"memory", "64Mi"}};  // it only idles
    }
    each["resources"] = {{"requests", {{"cpu", "0"}, {"memory", "0"}}}, {"limits", limits}};
  }
  return helper;
}

}  // namespace warden::workload
