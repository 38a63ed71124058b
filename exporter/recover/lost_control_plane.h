// Lets a recovery use empty kubeadm nodes, if the destination has their control plane files.
//
// The agent of such a node inspects it as if the saved etcd.yaml were in place, so the ordinary
// decision, guard and restore apply. The files are extracted after the confirmation, just before
// the restore. The agent's side is in empty_node.h.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/host_files/repository.h"
#include "exporter/machine/api_server.h"
#include "exporter/recover/agent_pool.h"
#include "exporter/recover/proposal.h"

namespace warden::recover {

// The references must outlive the object. Without empty nodes, its functions do nothing.
class LostControlPlane {
 public:
  LostControlPlane(AgentPool& agents, const Options& options, const Env& env)
      : agents_(agents), options_(options), env_(env) {}

  // Follows the survey, and adds the empty nodes' facts to it. Changes no node. Fails only as
  // AgentPool::Open does; other problems become the blocker.
  Status Inspect();
  const Status& blocker() const { return blocker_; }
  bool has_nodes() const { return !nodes_.empty(); }
  // Returns the members whose hosts already have their files.
  Indexes WithoutEmptyNodes(Indexes members) const;
  // The saved CA and encryption keys, which the plan checks against the snapshot.
  std::optional<machine::ApiServerFiles> SavedApiServer() const;
  // The IDs of the versions to extract, by member name.
  std::map<std::string, std::string> ListVersions() const;

  // Adds the files to the proposal of a restore, or what is known about them to a refusal.
  void Describe(const Indexes& restored, Proposal& proposal) const;
  Status RestoreFiles(const Indexes& restored);

 private:
  struct Node {
    host_files::ChosenVersion chosen;
    host_files::VersionContents contents;
    std::vector<std::string> replaced = {};  // existing files that differ and will be replaced
  };

  Result<host_files::VersionQuery> MakeQuery() const;
  // Returns nullopt if no host has saved the manifest of this member.
  Result<std::optional<Node>> ReadNode(const host_files::Repository& repository,
                                       const std::string& member) const;
  Status ReadNodes(const host_files::Repository& repository, const Indexes& members);
  Result<ParsedJson> SendFiles(std::size_t member, Step step);
  Status CheckNode(std::size_t member);

  AgentPool& agents_;
  const Options& options_;
  const Env& env_;
  std::map<std::size_t, Node> nodes_;  // by index in the survey
  std::vector<Remedy> findings_;
  Status blocker_;
};

}  // namespace warden::recover
