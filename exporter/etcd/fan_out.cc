#include "exporter/etcd/fan_out.h"

#include <algorithm>
#include <utility>

#include "exporter/etcd/convert.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/handshake.h"
#include "exporter/etcd/view.h"

namespace warden::etcd {
namespace {

// A healthy member answers a read in milliseconds, and an election takes up to two seconds.
constexpr Seconds kReadTimeout{3};
// A member without a leader is asked again for so long, because it may be in an election.
constexpr Milliseconds kElectionPause{250};
constexpr int kElectionRepeats = 6;

template <typename T>
RpcOutcome<T> Failure(const RpcError& error, SteadyTime started, SteadyTime finished) {
  RpcOutcome<T> outcome;
  outcome.error = error;
  outcome.duration = finished - started;
  outcome.finished = finished;
  return outcome;
}

template <typename T>
RpcOutcome<T> Success(T value, SteadyTime started, SteadyTime finished) {
  RpcOutcome<T> outcome;
  outcome.value = std::move(value);
  outcome.duration = finished - started;
  outcome.finished = finished;
  return outcome;
}

// The error and the times for calls that got no answer.
struct Closing {
  RpcError missing;
  SteadyTime started;
  SteadyTime now;
};

// Whether the view keeps the outcome of MemberList.
bool MayList(const RpcOutcome<MemberStatus>& status) {
  if (status.ok()) return !status.value->is_learner;
  return status.error->reason == Reason::kPermissionDenied;
}

// Completes the endpoint's view, and takes out the member list that was asked for too early: of a
// learner, or of an endpoint whose Status failed. `early` says that it was asked for along with
// Status.
void CloseEndpoint(EndpointView& endpoint, const Closing& closing, bool early) {
  auto& status = endpoint.status;
  auto& list = endpoint.member_list;
  if (!status.value && !status.error) {
    status = Failure<MemberStatus>(closing.missing, closing.started, closing.now);
  }
  // A learner's refusal where Status shows a voter: it was promoted between the two answers.
  const bool was_learner = list && list->error && list->error->reason == Reason::kLearner;
  if (!MayList(status) || was_learner) {
    list.reset();
  } else if (!list) {
    list = Failure<MemberList>(closing.missing, early ? closing.started : status.finished,
                               closing.now);
  }
  // A proxy passes Status on to a member, but lists itself with the id 0. kine has both ids 0.
  if (list && list->ok() && status.ok() && status.value->member_id != 0 &&
      std::ranges::count(*list->value, 0U, &Member::id) > 0) {
    list->value.reset();
    list->error = RpcError{.code = Code::kFailedPrecondition,
                           .message = "the endpoint is a gRPC proxy, which hides the members",
                           .remedy = "use their own client URLs"};
  }
  if (!list || !list->ok()) endpoint.list_sender.reset();
}

// The first call has no token, so etcd's refusal says nothing about the credentials.
void BlameUnansweredLogin(std::optional<RpcError>& error) {
  if (!error || error->reason != Reason::kUnauthenticated) return;
  error->is_login_timeout = true;
  error->message = "etcd-warden's login timed out";
  error->remedy =
      "check etcd's CPU, which clients that log in for every request can exhaust, or increase the "
      "command or scrape timeout";
}

std::vector<Seen> LastSeen(const ConnectionList& members) {
  std::vector<Seen> seen;
  for (const auto& member : members) seen.push_back(member->seen);
  return seen;
}

}  // namespace

template <typename Request, typename Response>
struct FanOut::Call {
  grpc::ClientContext context;
  Request request;
  Response response;
  SteadyTime started;
};

std::shared_ptr<FanOut> FanOut::Start(std::shared_ptr<Connections> connections,
                                      const Deadline& deadline) {
  std::shared_ptr<FanOut> fan_out(new FanOut(std::move(connections), deadline));  // NOLINT: private
  fan_out->on_stop_.emplace(deadline.stop, [self = fan_out.get()] { self->Cancel(); });
  fan_out->SendFirst();
  fan_out->Finished();
  return fan_out;
}

FanOut::FanOut(std::shared_ptr<Connections> connections, const Deadline& deadline)
    : connections_(std::move(connections)),
      members_(connections_->All()),
      seen_(LastSeen(members_)),
      token_(connections_->tokens().Current()),
      started_(connections_->clock().Steady()),
      deadline_(deadline.at),
      listing_(members_.size()),
      reading_(members_.size()),
      handshakes_(members_.size()) {
  view_.started = connections_->clock().Now();
  view_.began = started_;
  for (const auto& member : members_) {
    EndpointView& endpoint = view_.endpoints.emplace_back();
    endpoint.endpoint = member->endpoint;
    endpoint.discovered = member->discovered;
    endpoint.knows_user = connections_->TellsUserTo(member->endpoint);
  }
}

const ClusterView& FanOut::Wait() {
  // Outlives the lock: whoever waits for the view is the one to free what nobody needs any more.
  std::vector<std::shared_ptr<grpc::ClientContext>> finished;
  MutexLock lock(mutex_);
  while (!closed_) {
    const SteadyTime now = connections_->clock().Steady();
    stall_.Tick(now);
    if (pending_ == 0 || now >= deadline_) {
      Close();
    } else {
      changed_.WaitUntil(mutex_, std::min<SteadyTime>(deadline_, now + StallMeter::kInterval));
    }
  }
  if (pending_ == 0) finished.swap(contexts_);
  return view_;
}

bool FanOut::done() const {
  MutexLock lock(mutex_);
  return closed_ || pending_ == 0;
}

void FanOut::Cancel() {
  std::vector<std::shared_ptr<grpc::ClientContext>> contexts;
  std::vector<std::shared_ptr<grpc::Alarm>> alarms;
  {
    MutexLock lock(mutex_);
    cancelled_ = true;
    contexts = contexts_;
    alarms = alarms_;
  }
  for (const auto& alarm : alarms) alarm->Cancel();
  for (const auto& context : contexts) context->TryCancel();
}

bool FanOut::drained() const {
  MutexLock lock(mutex_);
  return pending_ == 0;
}

void FanOut::Drain() {
  MutexLock lock(mutex_);
  while (pending_ > 0) changed_.Wait(mutex_);
}

std::size_t FanOut::calls_kept() const {
  MutexLock lock(mutex_);
  return contexts_.size();
}

template <typename Request, typename Response, typename Method, typename Answered, typename Failed>
void FanOut::Ask(std::size_t index, Request request, Method method, Answered answered,
                 Failed failed, CallKind kind) {
  const Token token =
      kind.sends_token ? connections_->TokenFor(members_[index]->endpoint, connections_->tokens())
                       : Token();
  const auto owned = std::make_shared<Call<Request, Response>>();
  Call<Request, Response>* const call = owned.get();
  call->request = request;
  call->started = connections_->clock().Steady();
  const Nanoseconds left = deadline_ - call->started;
  Prepare(call->context, kind.is_read ? std::min<Nanoseconds>(left, kReadTimeout) : left,
          token.text);
  if (kind.is_read) call->context.AddMetadata("hasleader", "true");
  bool cancelled = false;
  {
    MutexLock lock(mutex_);
    ++pending_;
    contexts_.emplace_back(owned, &call->context);
    cancelled = cancelled_;
  }
  auto finish = [this, call, index, request, method, answered, failed, kind,
                 token](const grpc::Status& status) {
    const config::Endpoint& endpoint = members_[index]->endpoint;
    const Trip trip{.started = call->started,
                    .finished = connections_->clock().Steady(),
                    .anonymous = token.text.empty() && !connections_->ShowsCertificate(endpoint)};
    if (endpoint.tls) NoteCertificate(index, call->context);
    if (status.ok()) {
      Record([index](ClusterView& view) { view.endpoints[index].has_answered = true; });
      answered(call->response, trip);
      return Finished();
    }
    const RpcError error = Classify(status, endpoint);
    if (kind.is_read) {
      failed(error, trip);
      return Finished();
    }
    NoteFailure(index, error.reason, token);
    if (error.reason == Reason::kTls) FindOutWhy(index, error);
    // A refusal is the outcome until a second try succeeds: the member lives, whatever becomes of
    // that.
    failed(error, trip);
    const auto retry = [this, index, request, method, answered, failed](const CallKind& again) {
      Ask<Request, Response>(index, request, method, answered, failed, again);
    };
    const auto pause = PauseBeforeRepeat(connections_->tokens(), error, token, kind.repeats);
    if (pause) {
      CallKind again = kind;
      ++again.repeats;
      Later(*pause, [retry, again] { retry(again); });
    } else if (kind.may_authenticate && connections_->tokens().MayHelp(error.reason, token)) {
      const CallKind again{.may_authenticate = false};
      OnRefused(
          index, token.generation, [retry, again] { retry(again); },
          [this, failed, error, trip](const std::string& why) {
            RpcError explained = error;
            ExplainRefusal(connections_->tokens(), why, explained);
            failed(explained, trip);
          });
    }
    Finished();
  };
  // Cancel may have missed it. What is cancelled before its start is cancelled with it.
  if (cancelled) call->context.TryCancel();
  method(&call->context, &call->request, &call->response, std::move(finish));
}

void FanOut::Finished() {
  MutexLock lock(mutex_);
  --pending_;
  if (pending_ > 0) return;
  if (!closed_) Close();
  changed_.NotifyAll();
}

void FanOut::NoteCertificate(std::size_t index, const grpc::ClientContext& context) {
  {
    MutexLock lock(mutex_);
    if (view_.endpoints[index].certificate) return;
  }
  const auto peer = context.auth_context();
  if (peer == nullptr) return;
  const auto certificate =
      members_[index]->certificate.Of(*peer, connections_->trust(), connections_->clock().Now());
  if (!certificate) return;
  Record([&](ClusterView& view) { view.endpoints[index].certificate = certificate; });
}

void FanOut::SendFirst() {
  // The reads leave first, because each waits for a round trip between the members.
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (members_[i]->is_open() && seen_[i] != Seen::kNoVoter) SendReadOnce(i, seen_[i], false);
  }
  for (std::size_t i = 0; i < members_.size(); ++i) SendAfterLookup(i);
}

void FanOut::SendStatus(std::size_t index, int repeats) {
  Ask<etcdserverpb::StatusRequest, etcdserverpb::StatusResponse>(
      index, {},
      [this, index](auto* context, auto* request, auto* response, auto done) {
        members_[index]->maintenance->async()->Status(context, request, response, std::move(done));
      },
      [this, index, repeats](const auto& response, const Trip& trip) {
        MemberStatus status = ToMemberStatus(response);
        if (!status.quota_bytes) {
          status.quota_bytes = connections_->memory().QuotaOf(status.member_id, trip.finished);
        }
        Record([&](ClusterView& view) {
          // Only an election replaces an answer, because the lag compares answers of one moment.
          auto& stored = view.endpoints[index].status;
          const bool is_same = stored.ok() && stored.value->leader_id == status.leader_id &&
                               stored.value->raft_term == status.raft_term;
          if (!is_same) stored = Success(status, trip.started, trip.finished);
        });
        AfterStatus(index, status, trip);
        // kine has the id 0, and never a leader.
        if (status.leader_id != 0 || status.member_id == 0 || repeats == kElectionRepeats) return;
        Later(kElectionPause, [this, index, repeats] { SendStatus(index, repeats + 1); });
      },
      [this, index, repeats](const RpcError& error, const Trip& trip) {
        if (repeats > 0) return;  // the earlier answer counts
        Record([&](ClusterView& view) {
          view.endpoints[index].status = Failure<MemberStatus>(error, trip.started, trip.finished);
        });
        // Who may not see the Status may yet see the list, which says who the member is.
        if (error.reason == Reason::kPermissionDenied) SendMemberList(index);
        if (IsRefusal(error)) SendReadOnce(index, Seen::kVoter, false);
      });
}

void FanOut::AfterStatus(std::size_t index, const MemberStatus& status, const Trip& trip) {
  {
    MutexLock lock(mutex_);
    if (closed_) return;
    if (trip.anonymous) evidence_.AnsweredAnybody(index);
    // A read that left before the member was ready, or before it was known as a learner, does not
    // count. The verdict takes a refusal by a learner that comes later for unknown.
    auto& read = view_.endpoints[index].read;
    const bool is_early =
        read && read->error && read->finished < trip.finished &&
        (read->error->reason == Reason::kLearner || trip.finished - trip.started > kReadTimeout);
    if (is_early) reading_[index] = false;
  }
  if (!status.is_learner) SendMemberList(index);
  SendReadOnce(index, SeenIn({.value = status}), status.is_learner);
}

void FanOut::SendMemberList(std::size_t index) {
  {
    MutexLock lock(mutex_);
    if (listing_[index]) return;
    listing_[index] = true;
  }
  Ask<etcdserverpb::MemberListRequest, etcdserverpb::MemberListResponse>(
      index, {},
      [this, index](auto* context, auto* request, auto* response, auto done) {
        members_[index]->cluster->async()->MemberList(context, request, response, std::move(done));
      },
      [this, index](const auto& response, const Trip& trip) {
        Record([&](ClusterView& view) {
          view.endpoints[index].member_list =
              Success(ToMemberList(response), trip.started, trip.finished);
          view.endpoints[index].list_sender = ToIdentity(response.header());
        });
      },
      [this, index](const RpcError& error, const Trip& trip) {
        Record([&](ClusterView& view) {
          view.endpoints[index].member_list =
              Failure<MemberList>(error, trip.started, trip.finished);
        });
      });
}

void FanOut::SendReadOnce(std::size_t index, Seen seen, bool is_learner) {
  {
    MutexLock lock(mutex_);
    if (reading_[index]) return;
    reading_[index] = true;
    if (!closed_) view_.endpoints[index].read.reset();
  }
  SendRead(index, seen, is_learner);
}

void FanOut::SendRead(std::size_t index, Seen seen, bool is_learner, int repeats) {
  etcdserverpb::RangeRequest range;
  range.set_key(kMaintenanceKey);
  range.set_serializable(is_learner);
  Ask<etcdserverpb::RangeRequest, etcdserverpb::RangeResponse>(
      index, range,
      [this, index](auto* context, auto* request, auto* response, auto done) {
        members_[index]->kv->async()->Range(context, request, response, std::move(done));
      },
      [this, index](const auto& response, const Trip& trip) {
        ReadProof proof{.raft_term = response.header().raft_term()};
        if (!response.kvs().empty()) proof.window = DecodeWindow(response.kvs(0).value());
        AfterProof(index, proof, trip);
      },
      [=, this](const RpcError& error, const Trip& trip) {
        if (IsRefusal(error)) return AfterProof(index, {.was_refused = true}, trip);
        Record([&](ClusterView& view) {
          view.endpoints[index].read = Failure<ReadProof>(error, trip.started, trip.finished);
        });
        if (error.reason != Reason::kNoLeader && !SaysLeaderChanged(error)) return;
        const Retry again = [=, this] { SendRead(index, seen, is_learner, repeats + 1); };
        if (repeats < kElectionRepeats) Later(kElectionPause, again);
        if (repeats == kElectionRepeats) RetryAfterProof(trip.started, again);
      },
      // A token from before a restore makes calls hang. This is noticed only if Status needs it.
      {.is_read = true, .sends_token = seen == Seen::kGuardedVoter});
}

void FanOut::AfterProof(std::size_t index, const ReadProof& proof, const Trip& trip) {
  std::vector<Retry> retries;
  {
    MutexLock lock(mutex_);
    if (closed_) return;
    view_.endpoints[index].read = Success(proof, trip.started, trip.finished);
    last_proof_ = std::max(last_proof_, trip.finished);
    retries.swap(awaiting_proof_);
    const auto& status = view_.endpoints[index].status;
    // A Status has the term of the last applied entry, so it can name a new leader in the old term.
    const bool may_be_outdated =
        status.ok() && status.value->member_id != 0 &&
        (status.value->leader_id == 0 || status.value->raft_term < proof.raft_term ||
         trip.finished - status.finished > kElectionPause);
    if (may_be_outdated) retries.emplace_back([=, this] { SendStatus(index, kElectionRepeats); });
  }
  for (const Retry& retry : retries) retry();
}

void FanOut::RetryAfterProof(SteadyTime since, const Retry& retry) {
  {
    MutexLock lock(mutex_);
    if (last_proof_ < since) return awaiting_proof_.push_back(retry);
  }
  retry();
}

void FanOut::SendAuthenticate(std::size_t index) {
  const auto request = MakeAuthenticateRequest(*connections_->tokens().auth());
  if (!request.ok()) return OnAuthenticated(index, request.error());
  connections_->tokens().Sent();
  Ask<etcdserverpb::AuthenticateRequest, etcdserverpb::AuthenticateResponse>(
      index, *request,
      [this, index](auto* context, auto* sent, auto* response, auto done) {
        members_[index]->auth->async()->Authenticate(context, sent, response, std::move(done));
      },
      [this, index](const auto& response, const Trip&) { OnAuthenticated(index, response); },
      [this, index](const RpcError& error, const Trip&) {
        OnAuthenticated(index, ToStatus(error));
      },
      {.may_authenticate = false});
}

template <typename Store>
void FanOut::Record(Store store) {
  MutexLock lock(mutex_);
  if (!closed_) store(view_);
}

void FanOut::Close() {
  const SteadyTime now = connections_->clock().Steady();
  const Closing closing{.missing = cancelled_
                                       ? RpcError{Reason::kCanceled, Code::kCancelled, "cancelled"}
                                       : NoAnswerInTime(),
                        .started = started_,
                        .now = now};
  stall_.Tick(now);
  // Without a waiting thread, only a missed deadline shows a stall.
  const Nanoseconds stall = std::max<Nanoseconds>(stall_.total(), now - deadline_);
  for (std::size_t i = 0; i < members_.size(); ++i) {
    EndpointView& endpoint = view_.endpoints[i];
    if (!members_[i]->is_open() && !cancelled_)
      endpoint.status = Failure<MemberStatus>(members_[i]->LookupError(), started_, now);
    CloseEndpoint(endpoint, closing, seen_[i] != Seen::kNoVoter);
    if (endpoint.knows_user && connections_->tokens().IsLoginUnanswered())
      BlameUnansweredLogin(endpoint.status.error);
    if (reading_[i] && !endpoint.read) {
      const SteadyTime sent = seen_[i] == Seen::kNoVoter ? endpoint.status.finished : started_;
      endpoint.read = Failure<ReadProof>(closing.missing, sent, now);
    }
    endpoint.is_connected = endpoint.has_answered || members_[i]->state() == GRPC_CHANNEL_READY;
    endpoint.observer_stall = stall;
    if (handshakes_[i]) Apply(*handshakes_[i], endpoint);
  }
  if (!cancelled_) {
    for (std::size_t i = 0; i < members_.size(); ++i) members_[i]->Remember(view_.endpoints[i]);
    connections_->LearnFrom(view_, token_, evidence_);
  }
  view_.duration = now - started_;
  closed_ = true;
}

}  // namespace warden::etcd
