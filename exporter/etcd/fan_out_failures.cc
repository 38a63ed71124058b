// Handles calls that fail or cannot be sent yet: postpones them, repeats them with a new token, or
// explains the failure.
#include <algorithm>
#include <utility>

#include "exporter/etcd/calls.h"
#include "exporter/etcd/fan_out.h"
#include "exporter/etcd/handshake.h"

namespace warden::etcd {

void FanOut::SendAfterLookup(std::size_t index) {
  // Enough to fail over to the second name server. A slower lookup continues in the background.
  constexpr Seconds kLookupPatience{6};
  Connection& member = *members_[index];
  if (const std::optional<Nanoseconds> waited = member.PollLookup()) {
    const Milliseconds pause = std::clamp(std::chrono::ceil<Milliseconds>(*waited / 2),
                                          Milliseconds(2), Milliseconds(200));
    if (*waited < kLookupPatience) Later(pause, [this, index] { SendAfterLookup(index); });
    return;
  }
  if (!member.is_open()) return;  // Close() reports the error
  if (seen_[index] != Seen::kNoVoter) SendReadOnce(index, seen_[index], false);
  SendStatus(index);
  if (seen_[index] != Seen::kNoVoter) SendMemberList(index);
}

void FanOut::NoteFailure(std::size_t index, Reason reason, const Token& sent) {
  MutexLock lock(mutex_);
  // A refusal from before the last Authenticate tells less than that did.
  if (connections_->tokens().Current().generation == sent.generation) {
    evidence_.Failed(index, reason);
  }
}

void FanOut::FindOutWhy(std::size_t index, const RpcError& error) {
  const auto handshake =
      std::make_shared<Handshake>(connections_->dialer(), members_[index]->route);
  bool cancelled = false;
  {
    MutexLock lock(mutex_);
    if (closed_ || handshakes_[index]) return;
    handshakes_[index].emplace();
    ++pending_;
    contexts_.emplace_back(handshake, &handshake->context());
    cancelled = cancelled_;
  }
  if (cancelled) handshake->context().TryCancel();
  // Kept by its context.
  handshake->Start(deadline_ - connections_->clock().Steady(),
                   [this, index, error, shaken = handshake.get()] {
                     const Explanation explanation = connections_->Explain(*shaken, error);
                     {
                       MutexLock lock(mutex_);
                       handshakes_[index] = explanation;
                     }
                     Finished();
                   });
}

void FanOut::Later(Milliseconds pause, std::function<void()> call) {
  if (connections_->clock().Steady() + pause >= deadline_) return;
  {
    MutexLock lock(mutex_);
    ++pending_;
  }
  const auto alarm = std::make_shared<grpc::Alarm>();
  alarm->Set(TimeAfter(pause), [this, call = std::move(call)](bool expired) {
    if (expired) call();
    Finished();
  });
  // A cancellation before it was set would be lost. The call that is put off is still pending, so
  // all of this outlives the alarm's end.
  bool cancelled = false;
  {
    MutexLock lock(mutex_);
    alarms_.push_back(alarm);
    cancelled = cancelled_;
  }
  if (cancelled) alarm->Cancel();
}

void FanOut::OnRefused(std::size_t index, std::uint64_t generation, const Retry& retry,
                       const Explain& explain) {
  // Another cluster would reject our token.
  if (!connections_->memory().MayBeOurs(members_[index]->cluster_id)) return;
  if (!connections_->TellsUserTo(members_[index]->endpoint)) return explain(kUserNotTold);
  TokenCache::Advice advice;
  {
    MutexLock lock(mutex_);
    if (closed_) return;  // the result is not needed any more
    // Decide under the lock: else a second refusal would not see that this object authenticates.
    advice = authenticating_ ? TokenCache::Advice::kAuthenticate
                             : connections_->tokens().Refused(generation);
    if (advice == TokenCache::Advice::kAuthenticate) {
      waiting_.push_back({generation, retry, explain});
      if (std::exchange(authenticating_, true)) return;
    }
  }
  switch (advice) {
    case TokenCache::Advice::kRetry:
      return retry();
    case TokenCache::Advice::kGiveUp:
      if (const Status rejection = connections_->tokens().rejection(); !rejection.ok())
        explain(rejection.message());
      return;
    case TokenCache::Advice::kAuthenticate:
      return SendAuthenticate(index);
  }
}

void FanOut::OnAuthenticated(std::size_t index,
                             const Result<etcdserverpb::AuthenticateResponse>& answer) {
  const Status status =
      EndAuthenticate(*connections_, connections_->tokens(), *members_[index], answer);
  std::vector<Waiting> waiting;
  {
    MutexLock lock(mutex_);
    authenticating_ = false;
    if (status.ok()) evidence_.Authenticated();
    waiting.swap(waiting_);
  }
  const std::uint64_t generation = connections_->tokens().Current().generation;
  for (const Waiting& call : waiting) {
    if (call.generation < generation) {
      call.retry();
    } else {
      call.explain(status.message());
    }
  }
}

}  // namespace warden::etcd
