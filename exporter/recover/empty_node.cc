#include "exporter/recover/empty_node.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/base/ip_address.h"
#include "exporter/base/record_store.h"
#include "exporter/base/tar.h"
#include "exporter/base/text.h"
#include "exporter/config/yaml.h"
#include "exporter/host_files/extract.h"
#include "exporter/machine/kubeadm_checks.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/settings_files.h"
#include "exporter/machine/systemd.h"

namespace warden::recover {
namespace {

constexpr std::size_t kSavedFilesPieceBytes = 64UL << 10;
constexpr Seconds kKubeletJobTimeout{120};
constexpr Seconds kApiServerLookupTimeout{10};
// Is empty from RestoreFiles until Finish, so that a later run also finishes the node. It then has
// the ID of that restore, whose undo has no data to go back to.
constexpr const char* kNewNodeMarker = "new-node";
constexpr const char* kReplacedFilesName = "replaced-files.json";

// The files that belong to the old data of a restore.
struct ReplacedFiles {
  struct File {
    Files::Path path;
    Files::Path kept;

    void ListFields(RecordFields& fields) {
      fields("path", path);
      fields("kept", kept);
    }
  };

  std::string restore_id;
  std::uint64_t cluster_id = 0;  // of the old data
  std::vector<File> files;

  void ListFields(RecordFields& fields) {
    fields("restore_id", restore_id);
    fields("cluster_id", HexId{cluster_id});
    fields("files", files);
  }
};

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

Status ReloadUnits() {
  return machine::ReadOutput({"systemctl", "daemon-reload"}, kKubeletJobTimeout).status();
}

// A stopped kubelet stays stopped, because it could start an empty cluster.
Status ReloadKubelet() {
  WARDEN_RETURN_IF_ERROR(ReloadUnits());
  return host_files::IsKubeletActive() ? ControlKubelet("restart") : Status();
}

// Skips a manifest that the restore has moved aside.
Status PutOldFilesBack(Files& files, const ReplacedFiles& replaced) {
  for (const auto& [path, kept] : replaced.files) {
    WARDEN_ASSIGN_OR_RETURN(const bool is_in_place, Exists(files, path));
    const Status renamed = is_in_place ? files.Rename(kept, path) : Status();
    if (renamed.code() != Code::kNotFound) WARDEN_RETURN_IF_ERROR(renamed);
  }
  return {};
}

// Returns nullopt on a node that never was empty.
Result<std::optional<std::string>> ReadMarker(Files& files, const Files::Path& marker) {
  constexpr std::size_t kIdBytesMax = 1024;
  WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, marker));
  if (!exists) return std::optional<std::string>();
  WARDEN_ASSIGN_OR_RETURN(std::string id, files.ReadAll(marker, kIdBytesMax));
  return std::optional(std::move(id));
}

// Returns the hosts of the servers in a kubeconfig.
std::vector<std::string> ListServerHosts(const std::string& kubeconfig) {
  config::Problems problems;
  const auto root = config::ReadYaml(kubeconfig, problems);
  const config::TreeNode* clusters = root == nullptr ? nullptr : root->Find("clusters");
  if (clusters == nullptr) return {};
  std::vector<std::string> hosts;
  for (const config::TreeNode& each : clusters->children) {
    const config::TreeNode* cluster = each.Find("cluster");
    const config::TreeNode* server = cluster == nullptr ? nullptr : cluster->Find("server");
    if (server == nullptr) continue;
    auto address = machine::ParseHostAndPort(server->text);
    if (!address.ok()) address = machine::ParseHostAndPort(server->text + ":443");
    if (address.ok()) hosts.push_back(address->host);
  }
  return hosts;
}

// kubeadm's guide suggests an entry in /etc/hosts for --control-plane-endpoint, and that file is
// saved only on request. The kubelet could not register without it.
Status CheckApiServerName(const std::vector<TreeEntry>& entries, const Env& env) {
  const auto text_of = [&](const std::string& path) {
    const auto entry = std::ranges::find(entries, path, &TreeEntry::path);
    return entry == entries.end() ? std::string() : entry->content;
  };
  for (const std::string path : {"etc/kubernetes/admin.conf", "etc/kubernetes/kubelet.conf"}) {
    for (const std::string& host : ListServerHosts(text_of(path))) {
      if (ParseIpAddress(host).ok() || text_of("etc/hosts").find(host) != host.npos) continue;
      const auto found = env.resolver.Resolve(host, env.clock.Steady() + kApiServerLookupTimeout);
      if (found.ok()) continue;
      return Refusal(fmt::format("the API server's name {} in /{} does not resolve: {}", host, path,
                                 found.error().cause()),
                     "add it to /etc/hosts on this node, or to the DNS");
    }
  }
  return {};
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

Status EmptyNodeSteps::AddFacts(HostFacts& facts) const {
  WARDEN_ASSIGN_OR_RETURN(const auto finished_by, ReadMarker(env.files, state / kNewNodeMarker));
  facts.has_extracted_files = finished_by.has_value();
  facts.is_kubelet_held = finished_by == "";
  return {};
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
  for (const char* binary : {"systemctl", "kubectl"}) {
    if (FindProgram(binary)) continue;
    return Refusal(std::string(binary) + " is not in PATH",
                   {"prepare the node as described in ", {"help", {"lost-control-plane"}}});
  }
  WARDEN_RETURN_IF_ERROR(CheckApiServerName(entries, env));
  const std::vector<std::string> absent = host_files::ListAbsentMounts(env.files, entries);
  if (absent.empty()) return preview;
  return Refusal("the static pods mount paths that are not saved: " + Join(absent, ", "),
                 "create them on the node");
}

Status EmptyNodeSteps::RestoreFiles(remote::Link& link) const {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<TreeEntry> entries, ReceiveSavedFiles(link));
  WARDEN_RETURN_IF_ERROR(env.files.MakeDirectories(state));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(env.files, state / kNewNodeMarker, ""));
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
  WARDEN_RETURN_IF_ERROR(ReloadUnits());
  return host_files::Extract(entries, "/", options).status();
}

Status EmptyNodeSteps::ReplaceFiles(remote::Link& link, std::uint64_t cluster_id) const {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<TreeEntry> entries, ReceiveSavedFiles(link));
  WARDEN_ASSIGN_OR_RETURN(const TreeDifference difference, CompareEntries("/", entries));
  const Files::Path record = state / kReplacedFilesName;
  WARDEN_ASSIGN_OR_RETURN(const auto earlier,
                          IfPresent(LoadRecord<ReplacedFiles>(env.files, record)));
  ReplacedFiles replaced{.restore_id = restore_id, .cluster_id = cluster_id, .files = {}};
  // An interrupted run has already moved some of this data's files aside.
  if (earlier && earlier->cluster_id == cluster_id) replaced.files = earlier->files;
  std::erase_if(replaced.files,
                [&](const auto& file) { return !machine::MayExist(env.files, file.kept); });
  const host_files::ExtractOptions options{
      .replaces = true, .now = env.clock.Now(), .allows_running_kubelet = true};
  for (const TreeEntry& entry : difference.changed) {
    const Files::Path path = "/" + entry.path;
    if (std::ranges::count(replaced.files, path, &ReplacedFiles::File::path) == 0)
      replaced.files.push_back({path, host_files::KeptPathOf(path, options.now)});
  }
  WARDEN_RETURN_IF_ERROR(SaveRecord(env.files, record, replaced));
  WARDEN_ASSIGN_OR_RETURN(const auto extracted, host_files::Extract(entries, "/", options));
  for (const std::string& path : extracted.kept) env.progress.Note("kept an old file as " + path);
  return extracted.written.empty() && replaced.files.empty() ? Status() : ReloadKubelet();
}

Status EmptyNodeSteps::Finish() const {
  WARDEN_ASSIGN_OR_RETURN(const auto finished_by, ReadMarker(env.files, state / kNewNodeMarker));
  if (finished_by != "") return {};
  WARDEN_RETURN_IF_ERROR(ControlKubelet("enable"));
  return WriteAtomically(env.files, state / kNewNodeMarker, restore_id);
}

Status EmptyNodeSteps::Undo(const std::function<Status()>& start) const {
  WARDEN_ASSIGN_OR_RETURN(const auto finished_by, ReadMarker(env.files, state / kNewNodeMarker));
  if (finished_by == "" || finished_by == restore_id) {
    WARDEN_RETURN_IF_ERROR(WriteAtomically(env.files, state / kNewNodeMarker, ""));
    env.progress.Note(
        "the kubelet stays stopped, because this node had no data before the restore");
    WARDEN_RETURN_IF_ERROR(TurnKubeletOff());
  }
  const Files::Path record = state / kReplacedFilesName;
  WARDEN_ASSIGN_OR_RETURN(const auto replaced,
                          IfPresent(LoadRecord<ReplacedFiles>(env.files, record)));
  if (!replaced || replaced->restore_id != restore_id || replaced->files.empty()) return start();
  // The keys must be back before the pods start, and the manifests can follow only afterwards.
  WARDEN_RETURN_IF_ERROR(PutOldFilesBack(env.files, *replaced));
  WARDEN_RETURN_IF_ERROR(start());
  WARDEN_RETURN_IF_ERROR(PutOldFilesBack(env.files, *replaced));
  env.progress.Note("put back " + Count(replaced->files.size(), "control plane file"));
  WARDEN_RETURN_IF_ERROR(ReloadKubelet());
  return env.files.Remove(record);
}

}  // namespace warden::recover
