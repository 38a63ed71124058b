#include "exporter/recover/empty_node.h"

#include <algorithm>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/base/tar.h"
#include "exporter/base/text.h"
#include "exporter/host_files/extract.h"
#include "exporter/machine/kubeadm_checks.h"
#include "exporter/machine/member_node.h"
#include "exporter/recover/facts.h"

namespace warden::recover {
namespace {

constexpr std::size_t kSavedFilesPieceBytes = 64UL << 10;
constexpr Seconds kKubeletJobTimeout{120};
constexpr Seconds kKubectlTimeout{30};

Result<std::vector<TreeEntry>> ReceiveSavedFiles(remote::Link& link) {
  std::string archive;
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(const remote::Message piece, link.Receive());
    if (piece.payload.empty()) return ReadTar(archive);
    archive += piece.payload;
  }
}

Status ControlKubelet(const char* verb) {
  return machine::ReadOutput({"systemctl", verb, "kubelet"}, kKubeletJobTimeout).status();
}

// With the old CA and no data, the kubelet would start an empty cluster that the workers trust, and
// they would delete their pods. It is also disabled, so that a reboot cannot start it.
Status TurnKubeletOff() {
  WARDEN_RETURN_IF_ERROR(ControlKubelet("disable"));
  return ControlKubelet("stop");
}

Result<std::string> GetFromApiServer(const std::string& path, const std::stop_token& stop) {
  return machine::ReadOutput({"kubectl", "--kubeconfig", kAdminKubeconfig, "get", "--raw", path},
                             kKubectlTimeout, stop);
}

// Returns nullopt on a node that never was empty.
Result<std::optional<std::string>> ReadMarker(Files& files, const Files::Path& marker) {
  constexpr std::size_t kIdBytesMax = 1024;
  WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, marker));
  if (!exists) return std::optional<std::string>();
  WARDEN_ASSIGN_OR_RETURN(std::string id, files.ReadAll(marker, kIdBytesMax));
  return std::optional(std::move(id));
}

// The response has the Secret's values, so it must not get into a message.
Result<bool> ReadOneSecret(const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const std::string response,
                          GetFromApiServer("/api/v1/secrets?limit=1", stop));
  const Result<ParsedJson> list = ParseJson(response);
  const ParsedJson* items = list.ok() ? FindField(*list, "items") : nullptr;
  if (items == nullptr) return Refusal("the response is not a list of Secrets");
  return !items->empty();
}

}  // namespace

void FilesPreview::ListFields(RecordFields& fields) {
  fields("host_name", host_name);
  fields("replaced", replaced);
}

Status SendSavedFiles(remote::Link& link, std::string_view archive) {
  for (std::size_t offset = 0;;) {
    const std::string_view piece = archive.substr(offset, kSavedFilesPieceBytes);
    WARDEN_RETURN_IF_ERROR(link.Send({{"offset", offset}}, piece));
    if (piece.empty()) return {};
    offset += piece.size();
  }
}

Result<FilesPreview> EmptyNodeSteps::PreviewFiles(remote::Link& link) const {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<TreeEntry> entries, ReceiveSavedFiles(link));
  WARDEN_RETURN_IF_ERROR(machine::CheckPodAddresses(etcd));
  const Result<TreeDifference> difference = CompareEntries("/", entries);
  if (difference.status().code() == Code::kAlreadyExists)
    return Refusal(difference.error().cause(), "move it away");
  WARDEN_RETURN_IF_ERROR(difference.status());

  FilesPreview preview{.host_name = HostName(), .replaced = {}};
  for (const TreeEntry& entry : difference->changed) preview.replaced.push_back("/" + entry.path);
  if (std::ranges::count(preview.replaced, "/etc/kubernetes/pki/ca.crt") > 0) {
    return Refusal("the node has the CA certificate of another cluster",
                   "if that cluster no longer needs it, run `kubeadm reset` there");
  }
  for (const char* binary : {"systemctl", "kubectl"}) {
    if (FindProgram(binary)) continue;
    return Refusal(std::string(binary) + " is not in PATH",
                   {"prepare the node as described in ", {"help", {"lost-control-plane"}}});
  }
  const std::vector<std::string> absent = host_files::ListAbsentMounts(env.files, entries);
  if (absent.empty()) return preview;
  return Refusal("the static pods mount paths that are not saved: " + Join(absent, ", "),
                 "create them on the node");
}

Status EmptyNodeSteps::RestoreFiles(remote::Link& link) const {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<TreeEntry> entries, ReceiveSavedFiles(link));
  WARDEN_RETURN_IF_ERROR(env.files.MakeDirectories(marker.parent_path()));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(env.files, marker, ""));
  WARDEN_RETURN_IF_ERROR(TurnKubeletOff());

  // A node counts as empty until it has etcd's manifest. That file therefore comes last, so that
  // the next run completes an interrupted extraction.
  std::vector<TreeEntry> others = entries;
  std::erase_if(others, [](const TreeEntry& entry) {
    return "/" + entry.path == machine::kKubeadmEtcdManifest;
  });
  const host_files::ExtractOptions options{.replaces = true, .now = env.clock.Now()};
  WARDEN_ASSIGN_OR_RETURN(const auto extracted, host_files::Extract(others, "/", options));
  for (const std::string& path : extracted.kept) env.progress.Note("kept an old file as " + path);
  WARDEN_RETURN_IF_ERROR(
      machine::ReadOutput({"systemctl", "daemon-reload"}, kKubeletJobTimeout).status());
  return host_files::Extract(entries, "/", options).status();
}

Status EmptyNodeSteps::Finish() const {
  WARDEN_ASSIGN_OR_RETURN(const auto finished_by, ReadMarker(env.files, marker));
  if (!finished_by || !finished_by->empty()) return {};
  WARDEN_RETURN_IF_ERROR(ControlKubelet("enable"));

  env.progress.Note("waiting for the API server to become ready");
  const auto probes = machine::MakeNodeProbes({}, "", env.clock);
  bool has_secret = false;
  const auto describe_failure = [&]() -> Result<std::string> {
    // Behind a load balancer, the two requests can reach different API servers.
    const Status ready = GetFromApiServer("/readyz", env.stop).status();
    const Result<bool> read = ready.ok() ? ReadOneSecret(env.stop) : Result<bool>(ready);
    if (read.ok()) {
      has_secret = *read;
      return std::string();
    }
    Pause(Seconds(1), env.stop);  // kubectl is slow to start, and the API server needs the CPU
    return (ready.ok() ? "Secrets cannot be read: " : "the API server is not ready: ") +
           ToSingleLine(read.error().message());
  };
  const std::string remedy = std::string("check the log of kube-apiserver, its encryption keys, ") +
                             "and any load balancer at the address in " + kAdminKubeconfig;
  WARDEN_RETURN_IF_ERROR(machine::WaitFor({env, *probes, timeout}, describe_failure, remedy));
  env.progress.Note(has_secret ? "the API server is ready, and can read a Secret"
                               : "the API server is ready; the cluster has no Secret to read");
  return WriteAtomically(env.files, marker, restore_id);
}

Status EmptyNodeSteps::KeepKubeletStopped() const {
  WARDEN_ASSIGN_OR_RETURN(const auto finished_by, ReadMarker(env.files, marker));
  if (!finished_by || (!finished_by->empty() && *finished_by != restore_id)) return {};
  WARDEN_RETURN_IF_ERROR(WriteAtomically(env.files, marker, ""));
  env.progress.Note("the kubelet stays stopped, because this node had no data before the restore");
  return TurnKubeletOff();
}

}  // namespace warden::recover
