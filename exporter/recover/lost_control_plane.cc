#include "exporter/recover/lost_control_plane.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "exporter/base/tar.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/machine/kubeadm_checks.h"
#include "exporter/recover/api_server_check.h"
#include "exporter/recover/empty_node.h"
#include "exporter/recover/manual_restore.h"
#include "exporter/recover/survey.h"

namespace warden::recover {
namespace {

Invocation LostControlPlanePage(const std::string& anchor = "") {
  return {"help", {"lost-control-plane" + anchor}};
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

bool CanExtractFiles(const ClusterSurvey& survey, const Options& options) {
  return !options.destination_arguments.empty() && !options.workload && survey.distribution.empty();
}

// After an interrupted or undone recovery, a node is as good as empty.
bool HasOnlyFiles(const HostFacts& host) {
  return host.is_kubelet_held && !host.data.age && !host.is_running;
}

// A rollback within the cluster that an earlier recovery has created is an ordinary restore, which
// must not revert the upgrades and renewals since then.
bool IsAnotherAttempt(const HostFacts& host, std::uint64_t restored_cluster_id) {
  const bool is_own_cluster = host.data.history.cluster_id == restored_cluster_id ||
                              (host.journal && host.journal->cluster_id == restored_cluster_id);
  return HasOnlyFiles(host) || (host.has_extracted_files && !is_own_cluster);
}

// The files are checked once they are extracted, so their absence or state is no problem yet.
void ForgetProblemsOfFiles(MemberFacts& member) {
  member.view.certificate.clear();
  member.view.blockers.clear();
  member.mismatches.clear();
}

// What a plan takes from a host's etcd.yaml.
auto PlannedSettingsOf(const HostFacts& host) {
  return std::tuple(host.version, host.data_dir, host.wal_dir, host.member.peer_urls);
}

}  // namespace

bool LostControlPlane::OpenRepository() {
  if (repository_) return true;
  auto opened = host_files::Repository::Open(options_.cluster,
                                             &options_.cluster.backup.value().destinations.front(),
                                             options_.source.fetch.unproven, {env_, instruments_});
  if (!opened.ok()) {
    findings_.emplace_back("not checked whether the destination has control plane files: " +
                           opened.error().message());
    return false;
  }
  for (const Status& rejected : repository_.emplace(*std::move(opened)).stored().rejected)
    findings_.emplace_back("control plane files: ignoring " + rejected.message());
  return true;
}

FileChooser LostControlPlane::MakeChooser() {
  const auto read = [this](const offsite::FileVersion& version) {
    if (!decrypted_.contains(version.id)) {
      decrypted_.emplace(version.id,
                         repository_.value().Read(version, options_.source.fetch.identity_file));
    }
    return decrypted_.at(version.id);
  };
  return {repository_.value().stored(), read};
}

// The state is not chosen yet, so the newest manifest stands in until ChooseFiles.
Status LostControlPlane::AssumeManifests(const Indexes& members) {
  for (const std::size_t i : members) {
    MemberFacts& member = agents_.survey().members[i];
    const std::string& name = member.member.name;
    if (name.empty()) continue;
    WARDEN_ASSIGN_OR_RETURN(const auto manifest, MakeChooser().FindNewestManifest(name).WithContext(
                                                     "read the files of " + name));
    if (!manifest) {
      findings_.emplace_back("the destination has no saved etcd manifest for " + name + "; see ",
                             Invocation{"files list"});
      continue;
    }
    empty_.push_back(i);
    if (member.failure.Is(kNoEtcdOnHost)) member.saved_manifest = *manifest;
  }
  return {};
}

Status LostControlPlane::CheckIsEmpty(std::size_t member) {
  MemberFacts& facts = agents_.survey().members[member];
  if (!facts.host_facts) return {};  // the decision reports it
  if (facts.host_facts->data.age) {
    return Refusal(fmt::format("{} has no etcd manifest, but still has data in {}", facts.Label(),
                               facts.host_facts->data_dir.string()),
                   {"stop its kubelet, run ",
                    {"files extract", {"--output", "/"}},
                    " there, and run this command again"});
  }
  // The view shows whether old members still listen.
  WARDEN_RETURN_IF_ERROR(RefreshLiveView(agents_, member));
  ForgetProblemsOfFiles(facts);
  return {};
}

Status LostControlPlane::Inspect() {
  ClusterSurvey& survey = agents_.survey();
  if (!CanExtractFiles(survey, options_) || MayHaveQuorum(survey)) return {};
  Indexes empty;
  Indexes unreached;
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    MemberFacts& each = survey.members[i];
    if (each.host_facts && HasOnlyFiles(*each.host_facts)) ForgetProblemsOfFiles(each);
    if (each.host_facts || each.is_gone) continue;
    (each.failure.Is(kNoEtcdOnHost) ? empty : unreached).push_back(i);
  }
  if ((empty.empty() && !agents_.Reached().empty()) || !OpenRepository()) return {};
  const std::set<std::string> hosts = repository_.value().stored().Hosts();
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
  blocker_ = AssumeManifests(wanted);
  if (!blocker_.ok()) return {};
  std::erase_if(empty, [&](std::size_t i) { return survey.members[i].saved_manifest.empty(); });
  for (const std::size_t i : empty) survey.members[i].failure = {};
  WARDEN_RETURN_IF_ERROR(agents_.Open(empty));
  blocker_ = AgentPool::ForAll(empty, [&](std::size_t i) { return CheckIsEmpty(i); });
  return {};
}

Status LostControlPlane::ChooseForEmptyNode(std::size_t member, std::optional<WallTime> time,
                                            const machine::ApiServerNeeds& needs) {
  const std::string& name = agents_.member(member).member.name;
  WARDEN_ASSIGN_OR_RETURN(
      std::optional<NodeFiles> files,
      MakeChooser().Choose(name, time, needs).WithContext("read the files of " + name));
  if (files && files->contents.problems.empty()) {
    nodes_.emplace(member, Node{*std::move(files)});
    return {};
  }
  const std::string problems =
      files ? Join(files->contents.problems, "; ") : "those of this state have no etcd manifest";
  Invocation extract{"files extract", {"--output", "/", "--replace"}};
  if (files) extract.arguments.insert(extract.arguments.end(), {"--id", files->chosen.version.id});
  return Refusal(fmt::format("the saved files of {} are incomplete: {}", name, problems),
                 {"disable and stop its kubelet, run ", extract,
                  " there, provide the missing files, and run this command again"});
}

// Without usable saved files, the node keeps its own, which the operator may have corrected.
void LostControlPlane::ChooseAgain(std::size_t member, std::optional<WallTime> time,
                                   const machine::ApiServerNeeds& needs) {
  const MemberFacts& facts = agents_.member(member);
  Result<std::optional<NodeFiles>> found = MakeChooser().Choose(facts.member.name, time, needs);
  std::optional<NodeFiles> files = found.ok() ? *found : std::nullopt;
  if (!files || !files->contents.problems.empty() ||
      !machine::CompareWithSnapshot(files->api_server, needs).empty()) {
    findings_.emplace_back(facts.Label() + " keeps the files of the earlier recovery: " +
                           (found.ok() ? "no saved version fits" : found.error().message()));
    return;
  }
  const bool is_in_use = !HasOnlyFiles(facts.host_facts.value());
  // The plan and the undo rely on the manifest under which the present data runs.
  std::erase_if(files->contents.entries, [&](const TreeEntry& entry) {
    return is_in_use && "/" + entry.path == machine::kKubeadmEtcdManifest;
  });
  nodes_.emplace(member, Node{*std::move(files), is_in_use});
}

Result<bool> LostControlPlane::ChooseFiles(const Planner& planner) {
  ClusterSurvey& survey = agents_.survey();
  const restore::Plan& plan = planner.plan().value();
  const Decision& decision = planner.decision();
  // A member's data is as old as its files, and a snapshot file may have no known time.
  const std::optional<WallTime> time =
      plan.point ? plan.point->time : decision.kept.holders.front().changed;
  const bool can_replace =
      CanExtractFiles(survey, options_) && !NeedsManualRestore(survey, decision);
  restored_count_ = decision.to_restore.size();
  for (const std::size_t i : decision.to_restore) {
    const std::optional<HostFacts>& host = survey.members[i].host_facts;
    if (std::ranges::count(empty_, i) > 0) {
      WARDEN_RETURN_IF_ERROR(ChooseForEmptyNode(i, time, planner.api_server_needs()));
    } else if (can_replace && IsAnotherAttempt(host.value(), plan.snapshot.cluster_id) &&
               OpenRepository()) {
      ChooseAgain(i, time, planner.api_server_needs());
    }
  }

  bool has_changed = false;
  for (const std::size_t i : ListNodes(false)) {
    MemberFacts& member = survey.members[i];
    const std::string& manifest = nodes_.at(i).files.etcd_manifest;
    if (!member.host_facts || member.saved_manifest == manifest) continue;
    const auto planned = PlannedSettingsOf(*member.host_facts);
    member.saved_manifest = manifest;
    WARDEN_RETURN_IF_ERROR(agents_.Identify(i).WithContext(member.Label()));
    has_changed = has_changed || planned != PlannedSettingsOf(member.host_facts.value());
  }
  return has_changed;
}

Indexes LostControlPlane::ListNodes(bool in_use) const {
  Indexes members;
  for (const auto& [i, node] : nodes_) {
    if (node.is_in_use == in_use) members.push_back(i);
  }
  return members;
}

Result<ParsedJson> LostControlPlane::SendFiles(std::size_t member, Step step) {
  WARDEN_ASSIGN_OR_RETURN(const std::string archive,
                          WriteTar(nodes_.at(member).files.contents.entries));
  const auto send = [&](remote::Link& link) { return SendSavedFiles(link, archive); };
  return agents_.Ask(member, {.step = step}, {.send = send});
}

Status LostControlPlane::PreviewFiles(std::size_t member) {
  const MemberFacts& facts = agents_.member(member);
  if (!nodes_.contains(member) || !facts.host_facts) return {};
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson result, SendFiles(member, Step::kPreviewFiles));
  WARDEN_ASSIGN_OR_RETURN(FilesPreview preview, ReadRecord<FilesPreview>(result));
  Node& node = nodes_.at(member);
  node.replaced = std::move(preview.replaced);
  if (!node.is_in_use && !facts.host_facts->is_kubelet_held &&
      std::ranges::count(node.replaced, "/etc/kubernetes/pki/ca.crt") > 0) {
    return Refusal(facts.Label() + ": the node has the CA certificate of another cluster",
                   "if that cluster no longer needs it, run `kubeadm reset` there");
  }

  // The kubelet's certificate is valid only for its node name, which defaults to the host name.
  const std::string& old_name = node.files.chosen.version.host;
  const bool has_own_name =
      std::ranges::any_of(node.files.contents.entries, [](const TreeEntry& entry) {
        return entry.content.find("--hostname-override") != std::string::npos;
      });
  const std::string name = ToLower(preview.host_name);
  if (has_own_name || name == ToLower(old_name) || name == facts.member.name) return {};
  return Refusal(fmt::format("the new node of {} has the host name {} instead of {}", facts.Label(),
                             preview.host_name, old_name),
                 "run `hostnamectl set-hostname " + old_name + "` there");
}

Status LostControlPlane::CheckKeys(const Planner& planner) {
  std::map<std::string, machine::ApiServerFiles> servers;
  Indexes checked;
  Indexes unchecked;
  for (const std::size_t i : planner.decision().to_restore) {
    machine::ApiServerFiles server;
    if (nodes_.contains(i)) {
      server = nodes_.at(i).files.api_server;
    } else if (agents_.member(i).host_facts) {
      WARDEN_ASSIGN_OR_RETURN(const auto texts,
                              agents_.AskFor<FileTexts>(i, {.step = Step::kReadApiServer}));
      server = texts.Parse();
    }
    (server.is_here ? checked : unchecked).push_back(i);
    if (server.is_here) servers.emplace(agents_.member(i).Label(), std::move(server));
  }
  has_checked_keys_ = !checked.empty();
  if (!has_checked_keys_) return {};
  const machine::ApiServerNeeds& needs = planner.api_server_needs();
  WARDEN_ASSIGN_OR_RETURN(const auto overridden,
                          machine::CheckApiServers(servers, needs, options_.ignored));
  const ClusterSurvey& survey = agents_.survey();
  risks_.insert(risks_.end(), overridden.begin(), overridden.end());
  if (!unchecked.empty()) {
    risks_.emplace_back("the CA and the encryption keys were not checked on " +
                        survey.LabelsOf(unchecked) + ", where no API server manifest was read");
  }
  if (!overridden.empty()) return {};
  notes_.emplace_back(
      "kubernetes: the encryption keys of " + survey.LabelsOf(checked) + " fit the snapshot" +
      (needs.published_ca.empty() ? ", which has no CA to compare" : ", and so does the CA"));
  return {};
}

Status LostControlPlane::Check(const Planner& planner) {
  WARDEN_RETURN_IF_ERROR(AgentPool::ForAll(planner.decision().to_restore,
                                           [&](std::size_t i) { return PreviewFiles(i); }));
  const bool has_api_servers = !options_.workload && !agents_.survey().needs_handover;
  const bool is_kubernetes = planner.plan().value().snapshot.holds_kubernetes;
  return has_api_servers && is_kubernetes ? CheckKeys(planner) : Status();
}

Indexes LostControlPlane::WithoutEmptyNodes(Indexes members) const {
  std::erase_if(members,
                [&](std::size_t i) { return nodes_.contains(i) && !nodes_.at(i).is_in_use; });
  return members;
}

std::map<std::string, const NodeFiles*> LostControlPlane::ListFiles() const {
  std::map<std::string, const NodeFiles*> files;
  for (const auto& [i, node] : nodes_) files[agents_.member(i).member.name] = &node.files;
  return files;
}

void LostControlPlane::Describe(Proposal& proposal) const {
  proposal.findings.insert(proposal.findings.end(), findings_.begin(), findings_.end());
  if (!proposal.changes()) return;
  proposal.notes.insert(proposal.notes.end(), notes_.begin(), notes_.end());
  proposal.risks.insert(proposal.risks.end(), risks_.begin(), risks_.end());
  if (nodes_.empty()) return;

  Indexes members;
  for (const auto& [i, node] : nodes_) {
    members.push_back(i);
    const offsite::FileVersion& version = node.files.chosen.version;
    const std::string prefix = agents_.member(i).Label() + ": ";
    proposal.notes.emplace_back(fmt::format("{}gets {} of version {}, in effect since {}", prefix,
                                            Count(version.file_count, "saved file"), version.id,
                                            Absolute(version.since)));
    for (const std::string& note : node.files.contents.notes)
      proposal.notes.emplace_back(prefix + note);
    for (const std::string& warning : node.files.chosen.warnings)
      proposal.risks.emplace_back(prefix + warning);
    if (node.replaced.empty()) continue;
    proposal.risks.emplace_back(
        prefix + "these files differ and will be replaced: " + Join(node.replaced, ", ") +
        ". The old ones are kept as .NAME.replaced-TIME.");
  }
  proposal.action = "Extract the control plane files on " + agents_.survey().LabelsOf(members) +
                    ". " + proposal.action;
  if (proposal.strategy != kManualStrategy) {
    proposal.action += " Start the kubelets, and check the API servers.";
    // The usual steps are about old data and the undo, and empty nodes have nothing to go back to.
    if (ListNodes(false).size() == restored_count_) proposal.next_steps.clear();
  }
  proposal.AddStep(
      {"Check the nodes and resume backups. The chart's pods come back by "
       "themselves, but a systemd service does not; see ",
       LostControlPlanePage("#4-resume-backups")});
}

Status LostControlPlane::RestoreFiles() {
  const Indexes members = ListNodes(false);
  if (members.empty()) return {};
  const auto restore_node = [&](std::size_t i) {
    WARDEN_RETURN_IF_ERROR(SendFiles(i, Step::kRestoreFiles).status());
    // The agent has to find etcd's client certificates, which exist only now.
    const AgentRequest reopen{
        .step = Step::kOpen, .credentials = agents_.credentials(), .timeout = options_.timeout};
    return agents_.Ask(i, reopen).status();
  };
  return agents_
      .RunOnAll("Disable the kubelets, and extract the control plane files", members, restore_node)
      .AndRemedy("leave the kubelets stopped, and run the same command again");
}

Status LostControlPlane::ReplaceFiles() {
  const Indexes members = ListNodes(true);
  if (members.empty()) return {};
  const auto replace = [&](std::size_t i) { return SendFiles(i, Step::kReplaceFiles).status(); };
  return agents_.RunOnAll("Replace the control plane files", members, replace)
      .AndRemedy("the files may no longer match the present data, so run the same command again");
}

}  // namespace warden::recover
