#include "exporter/recover/lost_control_plane.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/tar.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/machine/kubeadm_checks.h"
#include "exporter/machine/static_pod.h"
#include "exporter/metrics/instruments.h"
#include "exporter/recover/empty_node.h"
#include "exporter/recover/manual_restore.h"
#include "exporter/recover/survey.h"

namespace warden::recover {
namespace {

Invocation LostControlPlanePage(const std::string& anchor = "") {
  return {"help", {"lost-control-plane" + anchor}};
}

// Follows one link, which always points to a name in its own directory.
Result<std::string> ReadSavedFile(const std::vector<TreeEntry>& entries, const Files::Path& path) {
  const auto find = [&](const Files::Path& wanted) {
    return std::ranges::find(entries, wanted.relative_path().string(), &TreeEntry::path);
  };
  auto entry = find(path);
  if (entry != entries.end() && entry->kind == TreeEntry::Kind::kLink)
    entry = find(path.parent_path() / entry->content);
  if (entry != entries.end() && entry->kind == TreeEntry::Kind::kFile) return entry->content;
  return Status(Code::kNotFound, path.string() + " is not among the saved files");
}

bool HasManifestOf(const std::vector<TreeEntry>& entries, const std::string& member) {
  const Result<std::string> text = ReadSavedFile(entries, machine::kKubeadmEtcdManifest);
  if (!text.ok()) return false;
  const auto pod = machine::ParseStaticPod(*text, "etcd", machine::kKubeadmEtcdManifest);
  const std::string* name = pod.ok() ? pod->EtcdSetting("name") : nullptr;
  return name != nullptr && *name == member;
}

// With a quorum, a reinstalled node joins the cluster instead.
bool MayHaveQuorum(const ClusterSurvey& survey) {
  std::size_t intact = 0;
  for (const MemberFacts& each : survey.members) {
    if (survey.Works(each)) return true;
    if (each.host_facts && each.host_facts->data.state == DataState::kIntact) ++intact;
  }
  return 2 * intact > survey.members.size();
}

}  // namespace

// Chooses the version for the recovery point like `files extract`. A revision or a snapshot file
// has no known time, so it gets the newest files, and the plan checks that their keys fit.
Result<host_files::VersionQuery> LostControlPlane::MakeQuery() const {
  const recovery_point::Request& source = options_.source;
  host_files::VersionQuery query{.time = WallTime::max()};
  if (source.target.by_time()) {
    WARDEN_ASSIGN_OR_RETURN(query.time, ParseTime(source.target.time));
  } else if (source.source.empty() || source.source == recovery_point::kLatest) {
    const std::vector<BackupState>& states = agents_.survey().states;
    const auto latest = std::ranges::find(states, true, &BackupState::has_newest_backup);
    if (latest != states.end() && !latest->has_archive) query.time = latest->time;
  } else if (recovery_point::NamesBackup(source.source)) {
    query = {.backup = source.source};
  }
  return query;
}

Result<std::optional<LostControlPlane::Node>> LostControlPlane::ReadNode(
    const host_files::Repository& repository, const std::string& member) const {
  WARDEN_ASSIGN_OR_RETURN(host_files::VersionQuery query, MakeQuery());
  // kubeadm names the member after the node, which is usually but not always the host name.
  std::set<std::string> hosts = repository.stored().Hosts();
  if (hosts.contains(member)) hosts = {member};
  std::optional<Node> newest;
  for (const std::string& host : hosts) {
    query.host = host;
    Node node;
    WARDEN_ASSIGN_OR_RETURN(node.chosen, repository.Choose(query));
    WARDEN_ASSIGN_OR_RETURN(
        node.contents, repository.Read(node.chosen.version, options_.source.fetch.identity_file));
    if (!HasManifestOf(node.contents.entries, member)) continue;
    if (!newest || newest->chosen.version.stored < node.chosen.version.stored)
      newest = std::move(node);
  }
  return newest;
}

Status LostControlPlane::ReadNodes(const host_files::Repository& repository,
                                   const Indexes& members) {
  for (const std::size_t i : members) {
    const std::string& name = agents_.member(i).member.name;
    if (name.empty()) continue;
    WARDEN_ASSIGN_OR_RETURN(std::optional<Node> node,
                            ReadNode(repository, name).WithContext("read the files of " + name));
    if (!node) {
      findings_.emplace_back("the destination has no saved etcd manifest for " + name + "; see ",
                             Invocation{"files list"});
      continue;
    }
    if (!node->contents.problems.empty()) {
      return Refusal(fmt::format("the saved files of {} are incomplete: {}", name,
                                 Join(node->contents.problems, "; ")),
                     {"disable and stop its kubelet, run ",
                      {"files extract", {"--output", "/", "--replace"}},
                      " there, provide the missing files, and run this command again"});
    }
    nodes_.emplace(i, *std::move(node));
  }
  return {};
}

Result<ParsedJson> LostControlPlane::SendFiles(std::size_t member, Step step) {
  WARDEN_ASSIGN_OR_RETURN(const std::string archive, WriteTar(nodes_.at(member).contents.entries));
  const auto send = [&](remote::Link& link) { return SendSavedFiles(link, archive); };
  return agents_.Ask(member, {.step = step}, {.send = send});
}

Status LostControlPlane::CheckNode(std::size_t member) {
  const MemberFacts& facts = agents_.member(member);
  if (!facts.host_facts) return {};  // the decision reports it
  const HostFacts& host = *facts.host_facts;
  if (host.data.age) {
    return Refusal(fmt::format("{} has no etcd manifest, but still has data in {}", facts.Label(),
                               host.data_dir.string()),
                   {"stop its kubelet, run ",
                    {"files extract", {"--output", "/"}},
                    " there, and run this command again"});
  }
  // The view shows whether old members still listen.
  WARDEN_RETURN_IF_ERROR(RefreshLiveView(agents_, member));
  // The certificates are checked once they are extracted, so their absence is no problem yet.
  LiveView& view = agents_.survey().members[member].view;
  view.certificate.clear();
  view.blockers.clear();
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson result, SendFiles(member, Step::kPreviewFiles));
  WARDEN_ASSIGN_OR_RETURN(FilesPreview preview, ReadRecord<FilesPreview>(result));
  Node& node = nodes_.at(member);
  node.replaced = std::move(preview.replaced);

  // The kubelet's certificate is valid only for its node name, which defaults to the host name.
  const std::string& old_name = node.chosen.version.host;
  const bool has_own_name = std::ranges::any_of(node.contents.entries, [](const TreeEntry& entry) {
    return entry.content.find("--hostname-override") != std::string::npos;
  });
  const std::string name = ToLower(preview.host_name);
  if (has_own_name || name == ToLower(old_name) || name == facts.member.name) return {};
  return Refusal(fmt::format("the new node of {} has the host name {} instead of {}", facts.Label(),
                             preview.host_name, old_name),
                 "run `hostnamectl set-hostname " + old_name + "` there");
}

Status LostControlPlane::Inspect() {
  ClusterSurvey& survey = agents_.survey();
  if (options_.destination_arguments.empty() || options_.workload || !survey.distribution.empty() ||
      MayHaveQuorum(survey)) {
    return {};
  }
  Indexes empty;
  Indexes unreached;
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    const MemberFacts& each = survey.members[i];
    if (each.host_facts || each.is_gone) continue;
    (each.failure.Is(kNoEtcdOnHost) ? empty : unreached).push_back(i);
  }
  if (empty.empty() && !agents_.Reached().empty()) return {};

  metrics::Instruments instruments;
  const auto repository = host_files::Repository::Open(
      options_.cluster, &options_.cluster.backup.value().destinations.front(),
      options_.source.fetch.unproven, {env_, instruments});
  if (!repository.ok()) {
    findings_.emplace_back("not checked whether the destination has control plane files: " +
                           repository.error().message());
    return {};
  }
  for (const Status& rejected : repository->stored().rejected)
    findings_.emplace_back("control plane files: ignoring " + rejected.message());
  const std::set<std::string> hosts = repository->stored().Hosts();
  if (hosts.empty()) return {};
  if (empty.empty()) {
    findings_.emplace_back("the destination has the control plane files of " +
                               Join({hosts.begin(), hosts.end()}, ", ") +
                               ". New nodes need the same host names and IP addresses; see ",
                           LostControlPlanePage());
    return {};
  }

  // Without SSH, the other nodes are assumed to be empty like this one.
  Indexes wanted = empty;
  if (!options_.uses_ssh) wanted.insert(wanted.end(), unreached.begin(), unreached.end());
  blocker_ = ReadNodes(*repository, wanted);
  if (!blocker_.ok()) return {};
  std::erase_if(empty, [&](std::size_t i) { return !nodes_.contains(i); });
  for (const std::size_t i : empty) {
    MemberFacts& member = survey.members[i];
    WARDEN_ASSIGN_OR_RETURN(member.saved_manifest, ReadSavedFile(nodes_.at(i).contents.entries,
                                                                 machine::kKubeadmEtcdManifest));
    member.failure = {};
  }
  WARDEN_RETURN_IF_ERROR(agents_.Open(empty));
  blocker_ = AgentPool::ForAll(empty, [&](std::size_t i) { return CheckNode(i); });
  return {};
}

Indexes LostControlPlane::WithoutEmptyNodes(Indexes members) const {
  std::erase_if(members, [&](std::size_t i) { return nodes_.contains(i); });
  return members;
}

std::optional<machine::ApiServerFiles> LostControlPlane::SavedApiServer() const {
  if (nodes_.empty()) return std::nullopt;
  const std::vector<TreeEntry>& entries = nodes_.begin()->second.contents.entries;
  return machine::ReadSavedApiServer(
      [&](const Files::Path& path) { return ReadSavedFile(entries, path); });
}

std::map<std::string, std::string> LostControlPlane::ListVersions() const {
  std::map<std::string, std::string> versions;
  for (const auto& [i, node] : nodes_)
    versions[agents_.member(i).member.name] = node.chosen.version.id;
  return versions;
}

void LostControlPlane::Describe(const Indexes& restored, Proposal& proposal) const {
  proposal.findings.insert(proposal.findings.end(), findings_.begin(), findings_.end());
  Indexes empty = restored;
  std::erase_if(empty, [&](std::size_t i) { return !nodes_.contains(i); });
  if (empty.empty() || !proposal.changes()) return;

  for (const std::size_t i : empty) {
    const Node& node = nodes_.at(i);
    const offsite::FileVersion& version = node.chosen.version;
    const std::string prefix = agents_.member(i).Label() + ": ";
    proposal.notes.emplace_back(fmt::format("{}gets {}, in effect since {}", prefix,
                                            Count(version.file_count, "saved file"),
                                            Absolute(version.since)));
    for (const std::string& note : node.contents.notes) proposal.notes.emplace_back(prefix + note);
    for (const std::string& warning : node.chosen.warnings)
      proposal.risks.emplace_back(prefix + warning);
    if (node.replaced.empty()) continue;
    proposal.risks.emplace_back(
        prefix + "these files differ and will be replaced: " + Join(node.replaced, ", ") +
        ". The old ones are kept as .NAME.replaced-TIME.");
  }
  proposal.action = "Extract the control plane files on " + agents_.survey().LabelsOf(empty) +
                    ". " + proposal.action;
  if (proposal.strategy != kManualStrategy) {
    proposal.action += " Start the kubelets, and check the API server.";
    // The usual steps are about old data and the undo, and empty nodes have nothing to go back to.
    if (empty.size() == restored.size()) proposal.next_steps.clear();
  }
  proposal.AddStep(
      {"Check the nodes and resume backups. The chart's pods come back by "
       "themselves, but a systemd service does not; see ",
       LostControlPlanePage("#4-resume-backups")});
}

Status LostControlPlane::RestoreFiles(const Indexes& restored) {
  Indexes empty = restored;
  std::erase_if(empty, [&](std::size_t i) { return !nodes_.contains(i); });
  if (empty.empty()) return {};
  const auto restore_node = [&](std::size_t i) {
    WARDEN_RETURN_IF_ERROR(SendFiles(i, Step::kRestoreFiles).status());
    // The agent has to find etcd's client certificates, which exist only now.
    const AgentRequest reopen{
        .step = Step::kOpen, .credentials = agents_.credentials(), .timeout = options_.timeout};
    return agents_.Ask(i, reopen).status();
  };
  return agents_
      .RunOnAll("Disable the kubelets, and extract the control plane files", empty, restore_node)
      .AndRemedy("leave the kubelets stopped, and run the same command again");
}

}  // namespace warden::recover
