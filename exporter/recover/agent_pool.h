// The connections to the agents (agent.h) on the members' hosts, over SSH or in helper containers.
// The pool owns the ClusterSurvey, and addresses members by their index in it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/wait_notice.h"
#include "exporter/recover/cluster_survey.h"
#include "exporter/recover/options.h"
#include "exporter/recover/request.h"
#include "exporter/remote/connection.h"

namespace warden::recover {

// Requests to different members may run concurrently, but only one at a time per member.
class AgentPool {
 public:
  // Every agent must report `version`, the version of this binary. `options` and `env` must outlive
  // the pool.
  static Result<std::unique_ptr<AgentPool>> Create(const Options& options, std::string version,
                                                   const Env& env);
  AgentPool(const Options& options, std::string version, const Env& env)
      : options_(options), version_(std::move(version)), env_(env) {}
  ~AgentPool();  // removes the helper pods or containers
  AgentPool(const AgentPool&) = delete;
  AgentPool& operator=(const AgentPool&) = delete;

  ClusterSurvey& survey() { return survey_; }
  const MemberFacts& member(std::size_t index) const { return survey_.members[index]; }
  Members MembersAt(const Indexes& members) const;
  // Returns the members whose hosts were inspected.
  Indexes Reached() const;
  const Credentials& credentials() const { return credentials_; }
  // Returns the timestamped output of all hosts, including lines that were not shown.
  std::vector<std::string> Transcript() const WARDEN_EXCLUDES(mutex_);

  // Connects to these members concurrently, locks and inspects them, and stores the facts or the
  // error in the survey. Fails only if another recovery holds one of the locks.
  Status Open(const Indexes& members);
  // Inspects an open member again, with its current MemberFacts::saved_manifest.
  Status Identify(std::size_t index, std::optional<machine::WorkloadEtcd> workload = {})
      WARDEN_EXCLUDES(mutex_);
  // Returns the subset whose volume is lost. Open() gives their agents a temporary directory.
  Indexes WithoutVolume(const Indexes& members) const WARDEN_EXCLUDES(mutex_);
  // Creates their volumes and reconnects. Call it after confirmation, before changing the members.
  Status CreateLostVolumes(const Indexes& members) WARDEN_EXCLUDES(mutex_);
  // Returns an inspected member that turned out to be the same etcd as `index`.
  std::optional<std::size_t> FindDuplicate(std::size_t index) const WARDEN_EXCLUDES(mutex_);
  // Removes these members from the survey, which invalidates all indexes.
  void Drop(Indexes members) WARDEN_EXCLUDES(mutex_);

  struct Call {
    bool shows_steps = false;     // notes are always shown
    bool prefixes_errors = true;  // prefix errors with the member's name
    // Runs after the request is sent, to send a file.
    std::function<Status(remote::Link&)> send = {};
    Files::Path receive = {};  // where to store a file that precedes the result
    ByteProgress progress = {};
  };
  // Fills in `request.member`, sends the request and waits for the result. Returns kUnavailable if
  // the member's host was not inspected.
  Result<ParsedJson> Ask(std::size_t index, AgentRequest request, const Call& call);
  Result<ParsedJson> Ask(std::size_t index, AgentRequest request) {
    return Ask(index, std::move(request), Call());
  }
  template <typename Response>
  Result<Response> AskFor(std::size_t index, AgentRequest request) {
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson response, Ask(index, std::move(request)));
    return ReadRecord<Response>(response);
  }

  // Runs the action for all members concurrently and waits. The error combines all failures.
  static Status ForAll(const Indexes& members, const std::function<Status(std::size_t)>& action);
  // Shows a progress line and adds it to the transcript.
  void Print(const std::string& line) WARDEN_EXCLUDES(mutex_);
  // Prints the title of a stage, or returns kCancelled if the command was interrupted.
  Status Begin(const std::string& title);
  // Calls Begin() and ForAll(), and prints how long each host took. An action that does not wait
  // for its effect passes kRequested as the `outcome`.
  static constexpr const char* kRequested = "requested";
  Status RunOnAll(const std::string& title, const Indexes& members,
                  const std::function<Status(std::size_t)>& action, const char* outcome = "done");
  Status AskAll(const std::string& title, const Indexes& members, const AgentRequest& request) {
    return RunOnAll(title, members, [&](std::size_t i) { return Ask(i, request).status(); });
  }

 private:
  // Returns the description of the etcd if the agent runs in a helper.
  Result<std::optional<machine::WorkloadEtcd>> StartAgent(std::size_t index)
      WARDEN_EXCLUDES(mutex_);
  WaitNotice AnnounceWait(std::size_t index, const char* task);
  Status Connect(std::size_t index) WARDEN_EXCLUDES(mutex_);
  Result<std::string> HandleAgentRequest(std::size_t index, const ParsedJson& head)
      WARDEN_EXCLUDES(mutex_);
  Result<ParsedJson> Exchange(std::size_t index, const AgentRequest& request, const Call& call);
  // Returns the line if it is a step that was not shown.
  std::string Relay(std::size_t index, const ParsedJson& head, bool shows_steps)
      WARDEN_EXCLUDES(mutex_);

  const Options& options_;
  const std::string version_;
  const Env env_;
  remote::OwnBinary binary_;
  Credentials credentials_;
  ClusterSurvey survey_;
  std::vector<std::unique_ptr<remote::Connection>> connections_;
  bool may_create_volumes_ = false;
  mutable Mutex mutex_;
  std::vector<std::string> places_ WARDEN_GUARDED_BY(mutex_);  // EtcdIdentity::place, per member
  std::set<std::string> helpers_ WARDEN_GUARDED_BY(mutex_);    // members with a helper
  std::set<std::string> without_volume_ WARDEN_GUARDED_BY(mutex_);
  std::vector<std::string> transcript_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden::recover
