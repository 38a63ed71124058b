// Makes the control plane's files follow the state that a recovery restores.
//
// An empty kubeadm node gets its files from the destination. Its agent first inspects it as if the
// saved etcd.yaml were in place, so the ordinary decision, guard and restore apply. Once the state
// is planned, file_choice.h chooses the files for it. They are extracted after the confirmation,
// and a later attempt with another state replaces them. The agent's side is in empty_node.h.
//
// Whether or not a node gets files, its CA and keys are checked against the snapshot.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/metrics/instruments.h"
#include "exporter/recover/file_choice.h"
#include "exporter/recover/planning.h"
#include "exporter/recover/proposal.h"

namespace warden::recover {

// The references must outlive the object. Only RestoreFiles and ReplaceFiles change a node.
class LostControlPlane {
 public:
  LostControlPlane(AgentPool& agents, const Options& options, const Env& env)
      : agents_(agents), options_(options), env_(env) {}

  // Follows the survey, and adds the empty nodes' facts to it. Fails only as AgentPool::Open does;
  // other problems become the blocker.
  Status Inspect();
  const Status& blocker() const { return blocker_; }

  // These two need a planner that has a plan.
  // Returns true if the chosen files run etcd differently, so that the plan must be made again.
  Result<bool> ChooseFiles(const Planner& planner);
  // Checks that the nodes can take their files, and that the CA and the keys of all nodes fit.
  Status Check(const Planner& planner);
  // Whether Check has found an API server.
  bool has_checked_keys() const { return has_checked_keys_; }

  bool has_nodes() const { return !nodes_.empty(); }
  // Returns the members whose hosts keep their etcd.yaml.
  Indexes WithoutEmptyNodes(Indexes members) const;
  // The files to extract, by member name.
  std::map<std::string, const NodeFiles*> ListFiles() const;

  // Adds the files to the proposal of a restore, or what is known about them to a refusal.
  void Describe(Proposal& proposal) const;
  // For the nodes without data, whose preflight checks need the files.
  Status RestoreFiles();
  // For the other nodes, whose cluster may still be running, so call it as late as possible.
  Status ReplaceFiles();

 private:
  struct Node {
    NodeFiles files;
    bool is_in_use = false;                  // it has data or a running kubelet
    std::vector<std::string> replaced = {};  // existing files that differ and will be replaced
  };

  // Returns false, and adds a finding, if the destination cannot be read.
  bool OpenRepository();
  FileChooser MakeChooser();
  Status AssumeManifests(const Indexes& members);
  Status CheckIsEmpty(std::size_t member);
  Status ChooseForEmptyNode(std::size_t member, std::optional<WallTime> time,
                            const machine::ApiServerNeeds& needs);
  void ChooseAgain(std::size_t member, std::optional<WallTime> time,
                   const machine::ApiServerNeeds& needs);
  Indexes ListNodes(bool in_use) const;
  Result<ParsedJson> SendFiles(std::size_t member, Step step);
  Status PreviewFiles(std::size_t member);
  Status CheckKeys(const Planner& planner);

  AgentPool& agents_;
  const Options& options_;
  const Env& env_;
  metrics::Instruments instruments_;
  std::optional<host_files::Repository> repository_;
  std::map<std::string, Result<host_files::VersionContents>> decrypted_;  // by version ID
  Indexes empty_;                      // the empty nodes that have a saved manifest
  std::map<std::size_t, Node> nodes_;  // those that get files, by index in the survey
  std::size_t restored_count_ = 0;
  bool has_checked_keys_ = false;
  std::vector<Remedy> findings_;
  std::vector<Remedy> notes_;
  std::vector<Remedy> risks_;
  Status blocker_;
};

}  // namespace warden::recover
