// One observation of a cluster: Status to every endpoint at once, then a read through each
// endpoint, and MemberList to each voter. Where the last observation found a voter, all three calls
// leave together, so that one round trip is enough. All calls share one deadline. A call is
// repeated only after a refused token, and for a moment while the cluster elects a leader.
#pragma once

#include <grpcpp/alarm.h>

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <vector>

#include "exporter/base/mutex.h"
#include "exporter/etcd/auth_evidence.h"
#include "exporter/etcd/calls.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/handshake.h"
#include "exporter/etcd/stall_meter.h"

namespace warden::etcd {

struct CallKind {
  bool may_authenticate = true;
  int repeats = 0;       // see PauseBeforeRepeat
  bool is_read = false;  // fails at once without a leader, and its caller handles all failures
  bool sends_token = true;
};

// Driven by gRPC's callbacks, which never block; any number of threads wait. Its owner keeps it
// until it is drained: a gRPC thread must own nothing, since gRPC cannot destroy a channel on its
// own thread.
class FanOut final : public Observation {
 public:
  // Sends the first calls and returns.
  static std::shared_ptr<FanOut> Start(std::shared_ptr<Connections> connections,
                                       const Deadline& deadline);

  const ClusterView& Wait() override WARDEN_EXCLUDES(mutex_);
  bool done() const override WARDEN_EXCLUDES(mutex_);
  SteadyTime deadline() const override { return deadline_; }

  // Cancels what is in flight; the view says kCanceled for it.
  void Cancel() WARDEN_EXCLUDES(mutex_);
  // Whether gRPC has handed back every call; Drain waits for it.
  bool drained() const WARDEN_EXCLUDES(mutex_);
  void Drain() WARDEN_EXCLUDES(mutex_);
  // How many calls' memory it holds.
  std::size_t calls_kept() const WARDEN_EXCLUDES(mutex_);

 private:
  FanOut(std::shared_ptr<Connections> connections, const Deadline& deadline);

  template <typename Request, typename Response>
  struct Call;
  // How one call went, whatever came of it.
  struct Trip {
    SteadyTime started;
    SteadyTime finished;
    bool anonymous = false;  // it carried neither token nor client certificate
  };
  // Makes one unary call over the endpoint's connection; `method` starts it, and
  // `answered(response, trip)` or `failed(error, trip)` runs on a gRPC thread when it ends,
  // which may start others. A call whose token was refused has failed, and is made again: a few
  // times if the member may not have the token yet, and once more if a newer one can be had.
  template <typename Request, typename Response, typename Method, typename Answered,
            typename Failed>
  void Ask(std::size_t index, Request request, Method method, Answered answered, Failed failed,
           CallKind kind = {}) WARDEN_EXCLUDES(mutex_);
  void Finished() WARDEN_EXCLUDES(mutex_);

  // Sends the calls that need no earlier answer.
  void SendFirst();
  void SendAfterLookup(std::size_t index);
  void SendStatus(std::size_t index, int repeats = 0);
  void SendMemberList(std::size_t index) WARDEN_EXCLUDES(mutex_);  // once
  // `seen` is what the member is, by its status now or in the last observation.
  void SendRead(std::size_t index, Seen seen, bool is_learner, int repeats = 0);
  // Sends the read unless a read is in flight or has an outcome that still counts.
  void SendReadOnce(std::size_t index, Seen seen, bool is_learner) WARDEN_EXCLUDES(mutex_);
  void AfterStatus(std::size_t index, const MemberStatus& status, const Trip& trip)
      WARDEN_EXCLUDES(mutex_);
  // After a call that carried `sent`.
  void NoteFailure(std::size_t index, Reason reason, const Token& sent) WARDEN_EXCLUDES(mutex_);
  // Looks at what a server presents with which no TLS connection came about, once.
  void FindOutWhy(std::size_t index, const RpcError& error) WARDEN_EXCLUDES(mutex_);
  void NoteCertificate(std::size_t index, const grpc::ClientContext& context)
      WARDEN_EXCLUDES(mutex_);
  // Runs `call` after the pause, unless cancelled meanwhile.
  void Later(Milliseconds pause, std::function<void()> call) WARDEN_EXCLUDES(mutex_);
  // Runs `retry` once a fresh token is there, or `explain` with the reason why there is none.
  using Retry = std::function<void()>;
  using Explain = std::function<void(const std::string&)>;
  void OnRefused(std::size_t index, std::uint64_t generation, const Retry& retry,
                 const Explain& explain) WARDEN_EXCLUDES(mutex_);
  // Stores a read that has succeeded. The read may have waited for an election, so this member and
  // the members that had no leader are asked again. Otherwise they would be blamed for the past.
  void AfterProof(std::size_t index, const ReadProof& proof, const Trip& trip)
      WARDEN_EXCLUDES(mutex_);
  // Runs `retry` as soon as a read through any member has succeeded after `since`.
  void RetryAfterProof(SteadyTime since, const Retry& retry) WARDEN_EXCLUDES(mutex_);
  void SendAuthenticate(std::size_t index) WARDEN_EXCLUDES(mutex_);
  void OnAuthenticated(std::size_t index, const Result<etcdserverpb::AuthenticateResponse>& answer)
      WARDEN_EXCLUDES(mutex_);

  // Stores one outcome in the view, unless the view is already closed.
  template <typename Store>
  void Record(Store store) WARDEN_EXCLUDES(mutex_);
  // Freezes the view: what has not answered has timed out.
  void Close() WARDEN_REQUIRES(mutex_);

  const std::shared_ptr<Connections> connections_;
  const ConnectionList members_;  // of the start, whatever is discovered meanwhile
  const std::vector<Seen> seen_;  // what the last one found at each
  const Token token_;             // of the start
  const SteadyTime started_;
  const SteadyTime deadline_;

  mutable Mutex mutex_;
  CondVar changed_;
  ClusterView view_ WARDEN_GUARDED_BY(mutex_);
  StallMeter stall_ WARDEN_GUARDED_BY(mutex_);
  bool closed_ WARDEN_GUARDED_BY(mutex_) = false;
  bool cancelled_ WARDEN_GUARDED_BY(mutex_) = false;
  // Calls in flight or put off, and Start until it has sent the first ones.
  int pending_ WARDEN_GUARDED_BY(mutex_) = 1;
  AuthEvidence evidence_ WARDEN_GUARDED_BY(mutex_);
  std::vector<bool> listing_ WARDEN_GUARDED_BY(mutex_);  // who was asked for the member list
  std::vector<bool> reading_ WARDEN_GUARDED_BY(mutex_);  // who was asked for a read
  SteadyTime last_proof_ WARDEN_GUARDED_BY(mutex_){};    // when the newest read succeeded
  std::vector<Retry> awaiting_proof_ WARDEN_GUARDED_BY(mutex_);
  // The cause of each endpoint's TLS failure; set once a second handshake looks for the cause.
  std::vector<std::optional<Explanation>> handshakes_ WARDEN_GUARDED_BY(mutex_);
  // Each keeps its whole call.
  std::vector<std::shared_ptr<grpc::ClientContext>> contexts_ WARDEN_GUARDED_BY(mutex_);
  // Those that put calls off. Owned here: a gRPC thread must not destroy one.
  std::vector<std::shared_ptr<grpc::Alarm>> alarms_ WARDEN_GUARDED_BY(mutex_);
  // Refused calls waiting for the token that this fan-out is fetching.
  struct Waiting {
    std::uint64_t generation = 0;
    Retry retry;
    Explain explain;
  };
  bool authenticating_ WARDEN_GUARDED_BY(mutex_) = false;
  std::vector<Waiting> waiting_ WARDEN_GUARDED_BY(mutex_);

  // Last: its callback uses all of the above.
  std::optional<std::stop_callback<std::function<void()>>> on_stop_;
};

}  // namespace warden::etcd
