#include "exporter/restore/peers.h"

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/restore/run/apart.h"

namespace warden::restore {
namespace {

// How often to check whether a running peer belongs to the new cluster.
constexpr Seconds kNewMemberCheckInterval{5};
// How long this node stays down after its peers, so that they see it down too.
constexpr Seconds kSettleTime{3};

}  // namespace

Peers::Peers(const Plan& plan, const std::string& name, MemberRun& member,
             machine::NodeContext context)
    : plan_(plan), member_(member), context_(std::move(context)) {
  if (const datadir::NewMember* own = plan.cluster.Find(name)) own_ = own->peer_urls;
  for (const OldMember& old : plan.snapshot.members) {
    if (StandsApart(plan)) break;  // the source cluster can run
    const std::string title = old.name.empty() ? "member " + FormatId(old.id) : old.name;
    for (const std::string& url : old.peer_urls) Add(title, url, old.client_urls);
  }
  for (const datadir::NewMember& other : plan.cluster.members) {
    for (const std::string& url : other.peer_urls) Add(other.name, url, {});
  }
}

void Peers::Add(const std::string& name, const std::string& url,
                std::vector<std::string> client_urls) {
  const auto is_same = [&](const std::string& other) { return ToLower(other) == ToLower(url); };
  const bool known = std::ranges::any_of(peers_, is_same, &Peer::url);
  if (known || std::ranges::any_of(own_, is_same)) return;
  peers_.push_back({.name = name, .url = url, .client_urls = std::move(client_urls)});
}

std::vector<Peers::Peer*> Peers::Unseen() {
  std::vector<Peer*> unseen;
  for (Peer& peer : peers_) {
    if (!peer.was_down) unseen.push_back(&peer);
  }
  return unseen;
}

const Peers::Peer* Peers::NextSilent(const std::vector<Peer*>& unseen) {
  std::vector<const Peer*> silent;
  for (const Peer* peer : unseen) {
    if (peer->silent_since) silent.push_back(peer);
  }
  return silent.empty() ? nullptr : silent[looks_++ % silent.size()];
}

Status Peers::Look() {
  const std::vector<Peer*> unseen = Unseen();
  // Probe only one unresponsive peer per round. Each takes the whole timeout, during which another
  // peer could stop and restart unnoticed.
  const Peer* next_silent = NextSilent(unseen);
  for (Peer* peer : unseen) {
    if (peer->silent_since && peer != next_silent) continue;
    const SteadyTime asked = context_.env.clock.Steady();
    const Result<TcpAnswer> answer = context_.probes.Ask(peer->url, context_.env.stop);
    // Cancellation also ends the probe, so its result is meaningless.
    if (context_.env.stop.stop_requested()) return {Code::kCancelled, "stopped"};
    peer->failure = answer.status().message();
    if (!answer.ok()) {
      if (!machine::MayPass(answer.error())) return answer.error().WithContext(peer->name);
      peer->silent_since.reset();
      continue;
    }
    WARDEN_RETURN_IF_ERROR(Judge(*peer, *answer, asked));
  }
  return {};
}

Status Peers::Await(bool are_stopped) {
  WARDEN_RETURN_IF_ERROR(SaveNotes(are_stopped));
  if (are_stopped) return RecordStep(member_, "peers stopped, according to --peers-stopped");
  context_.env.progress.Step("wait until the other members of the old cluster are down");
  SteadyTime next_check = context_.env.clock.Steady();
  const auto missing = [&]() -> Result<std::string> {
    WARDEN_RETURN_IF_ERROR(Look());
    if (context_.env.clock.Steady() >= next_check) {
      WARDEN_ASSIGN_OR_RETURN(const bool is_new, AskForNewMember());
      if (!is_new) next_check = context_.env.clock.Steady() + kNewMemberCheckInterval;
    }
    if (Unseen().empty()) return std::string();
    return "these members may still be running: " + ListMissing();
  };
  const Status waited = machine::WaitFor(context_, missing,
                                         "stop these members on their hosts, or add "
                                         "--peers-stopped if they are stopped or already restored");
  if (!waited.ok() || peers_.empty()) return waited.WithContext("wait for the peers");
  context_.probes.Wait(kSettleTime, context_.env.stop);
  return RecordStep(member_, "peers down");
}

Status Peers::Judge(Peer& peer, TcpAnswer answer, SteadyTime asked) {
  if (answer == TcpAnswer::kRefused) return NoteDown(peer, "is down");
  if (answer == TcpAnswer::kAccepted) {
    peer.silent_since.reset();
    return {};
  }
  if (!peer.silent_since) peer.silent_since = asked;
  if (context_.env.clock.Steady() - *peer.silent_since < kSilence) return {};
  WARDEN_RETURN_IF_ERROR(RecordStep(member_, peer.Title() + " does not answer"));
  return NoteDown(peer, "has not responded for " + FormatDuration(kSilence) +
                            ", and is assumed down: make sure it is stopped and cannot restart");
}

Result<bool> Peers::AskForNewMember() {
  const std::vector<Peer*> unseen = Unseen();
  if (unseen.empty()) return false;
  Peer& peer = *unseen[questions_++ % unseen.size()];
  for (const std::string& url : peer.client_urls) {
    const Result<std::uint64_t> cluster = context_.probes.ClusterAt(url, context_.env.stop);
    if (context_.env.stop.stop_requested()) return Status(Code::kCancelled, "stopped");
    if (!cluster.ok() || *cluster != plan_.cluster.id) continue;
    WARDEN_RETURN_IF_ERROR(NoteDown(peer, "already belongs to the new cluster"));
    return true;
  }
  return false;
}

Status Peers::NoteDown(Peer& peer, const std::string& evidence) {
  peer.was_down = true;
  context_.env.progress.Step("  " + peer.Title() + " " + evidence);
  return SaveNotes(false);
}

// The notes of an earlier run are replaced, because its peers can be up again.
Status Peers::SaveNotes(bool are_stopped) {
  RunNotes notes = RunNotes::Of(member_.journal);
  notes.peers_stopped = are_stopped;
  notes.seen_down.clear();
  for (const Peer& peer : peers_) {
    if (peer.was_down) notes.seen_down.push_back(peer.url);
  }
  return notes.Save(member_);
}

std::string Peers::ListMissing() const {
  std::vector<std::string> names;
  for (const Peer& peer : peers_) {
    if (peer.was_down) continue;
    names.push_back(peer.Title());
    if (!peer.failure.empty()) names.back() += ", which cannot be reached: " + peer.failure;
    if (peer.silent_since) names.back() += ", which is not responding";
  }
  return Join(names, ", ");
}

}  // namespace warden::restore
