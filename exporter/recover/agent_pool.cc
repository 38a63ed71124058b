#include "exporter/recover/agent_pool.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <thread>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/recover/daemon_store.h"
#include "exporter/recover/link_adapters.h"
#include "exporter/upkeep/guard.h"

namespace warden::recover {

Result<std::unique_ptr<AgentPool>> AgentPool::Create(const Options& options, std::string version,
                                                     const Env& env) {
  auto agents = std::make_unique<AgentPool>(options, std::move(version), env);
  agents->survey_.has_workload = options.workload != nullptr;
  if (!options.workload) {
    WARDEN_ASSIGN_OR_RETURN(agents->binary_, remote::OwnBinary::Read(env.files));
  }
  // Each host finds its own certificates unless the operator has specified some.
  etcd::ClusterOptions access = etcd::OptionsOf(options.cluster);
  const bool has_certificate = !access.tls.cert_file.empty();
  if (!options.is_cluster_named) access.tls = {};
  WARDEN_ASSIGN_OR_RETURN(agents->credentials_, Credentials::Read(env.files, access));
  Credentials& credentials = agents->credentials_;
  if (options.daemon && credentials.user.empty() && credentials.certificate.empty()) {
    credentials = options.daemon->credentials();
  }
  credentials.has_certificate = has_certificate || !credentials.certificate.empty();
  return agents;
}

AgentPool::~AgentPool() {
  connections_.clear();
  std::vector<std::jthread> threads;
  for (const std::string& place : helpers_) {
    threads.emplace_back([this, &place] {
      const Status removed = options_.workload->RemoveHelper(place);
      const MutexLock lock(mutex_);
      if (!removed.ok()) {
        env_.progress.Note("the helper of " + place + " is left: " + removed.message());
      }
    });
  }
}

std::vector<std::string> AgentPool::Transcript() const {
  const MutexLock lock(mutex_);
  return transcript_;
}

Result<std::optional<machine::WorkloadEtcd>> AgentPool::StartAgent(std::size_t index) {
  const std::string& host = member(index).host;
  // An agent may wait for the whole timeout without reporting progress.
  const Milliseconds idle_timeout = options_.timeout + 2 * remote::kSilenceMax;
  if (!options_.workload) {
    WARDEN_ASSIGN_OR_RETURN(
        connections_[index],
        remote::Connection::Open({host, options_.ssh_config}, binary_, idle_timeout));
    if (connections_[index]->version() == version_) return std::optional<machine::WorkloadEtcd>();
    return Refusal(
        "this etcd-warden binary cannot run there, and the installed one is a different version");
  }
  WARDEN_ASSIGN_OR_RETURN(workload::Helper helper,
                          options_.workload->StartHelper(host, !may_create_volumes_, env_.stop));
  {
    const MutexLock lock(mutex_);
    helpers_.insert(host);
    if (helper.lacks_volume) without_volume_.insert(host);
  }
  helper.command.emplace_back(remote::kAgentCommand);
  WARDEN_ASSIGN_OR_RETURN(connections_[index],
                          remote::Connection::Start(std::move(helper.command), idle_timeout));
  if (connections_[index]->version() == version_) return std::optional(std::move(helper.etcd));
  return Refusal("the image has etcd-warden " + connections_[index]->version(),
                 "use the same version here, or specify another image with --image");
}

Result<std::string> AgentPool::HandleAgentRequest(std::size_t index, const ParsedJson& head) {
  if (const ParsedJson* command = FindField(head, "format")) {
    WARDEN_ASSIGN_OR_RETURN(const Invocation invocation, ReadRecord<Invocation>(*command));
    const MutexLock lock(mutex_);
    return env_.progress.printer()(invocation);
  }
  WARDEN_ASSIGN_OR_RETURN(const ControlRequest request, ReadRecord<ControlRequest>(head));
  const bool changes = request.control > machine::Control::kCheckStop;
  if (!options_.workload || (changes && options_.is_preview)) {
    return Status(Code::kPermissionDenied, "the agent must not stop or start etcd now");
  }
  return options_.workload->Execute(request.control, member(index).host,
                                    survey_.Works(member(index)), env_.stop);
}

WaitNotice AgentPool::AnnounceWait(std::size_t index, const char* task) {
  std::string text = fmt::format("waiting for {}: {}", member(index).Label(), task);
  return WaitNotice([this, note = std::move(text)] {
    const MutexLock lock(mutex_);
    env_.progress.Note(note);
  });
}

Status AgentPool::Connect(std::size_t index) {
  const WaitNotice notice = AnnounceWait(index, "connecting and inspecting its data");
  WARDEN_ASSIGN_OR_RETURN(auto workload, StartAgent(index));
  connections_[index]->ForwardInterrupt(env_.stop);
  return Identify(index, std::move(workload));
}

Status AgentPool::Identify(std::size_t index, std::optional<machine::WorkloadEtcd> workload) {
  MemberFacts& facts = survey_.members[index];
  const AgentRequest identify{.step = Step::kIdentify,
                              .member = facts.member,
                              .workload = std::move(workload),
                              .saved_manifest = facts.saved_manifest};
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson found, Exchange(index, identify, Call()));
  WARDEN_ASSIGN_OR_RETURN(const EtcdIdentity identity, ReadRecord<EtcdIdentity>(found));
  Credentials credentials;
  {
    const MutexLock lock(mutex_);
    if (credentials_.user.empty() && !identity.root_password.empty()) {
      credentials_.user = "root";
      credentials_.password = identity.root_password;
    }
    credentials_.has_certificate = credentials_.has_certificate || identity.has_certificate;
    credentials = credentials_;
    places_[index].clear();
    const bool is_open = std::ranges::count(places_, identity.place) > 0;
    places_[index] = identity.place;
    if (is_open) {
      return Refusal("its address leads to the etcd of " + identity.member.name);
    }
  }
  if (facts.member.peer_urls.empty()) facts.member.peer_urls = identity.member.peer_urls;
  facts.member.name = identity.member.name;
  facts.is_gone = std::ranges::count(options_.gone, facts.Label()) > 0;
  if (facts.is_gone) return {Code::kUnavailable, "it is declared gone"};
  // The credentials are sent only now that the host is known to have this member.
  const AgentRequest open{.step = Step::kOpen,
                          .member = facts.member,
                          .credentials = credentials,
                          .timeout = options_.timeout};
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson response, Exchange(index, open, Call()));
  WARDEN_ASSIGN_OR_RETURN(facts.host_facts, ReadRecord<HostFacts>(response));
  const Member& own = facts.host_facts->member;
  if (facts.member.id == 0) facts.member.peer_urls = own.peer_urls;
  if (!own.client_urls.empty()) facts.member.client_urls = own.client_urls;
  return {};
}

Members AgentPool::MembersAt(const Indexes& members) const {
  Members list;
  for (const std::size_t i : members) list.push_back(member(i).member);
  return list;
}

Indexes AgentPool::Reached() const {
  Indexes reached;
  for (std::size_t i = 0; i < survey_.members.size(); ++i) {
    if (member(i).host_facts) reached.push_back(i);
  }
  return reached;
}

std::optional<std::size_t> AgentPool::FindDuplicate(std::size_t index) const {
  const MutexLock lock(mutex_);
  for (const std::size_t other : Reached()) {
    if (other != index && places_[other] == places_[index]) return other;
  }
  return std::nullopt;
}

void AgentPool::Drop(Indexes members) {
  const MutexLock lock(mutex_);
  std::ranges::sort(members, std::greater());
  for (const std::size_t i : members) {
    const auto offset = static_cast<std::ptrdiff_t>(i);
    survey_.members.erase(survey_.members.begin() + offset);
    connections_.erase(connections_.begin() + offset);
    places_.erase(places_.begin() + offset);
  }
}

Status AgentPool::Open(const Indexes& members) {
  connections_.resize(survey_.members.size());
  {
    const MutexLock lock(mutex_);
    places_.resize(survey_.members.size());
  }
  return ForAll(members, [&](std::size_t index) {
    const Status connected = Connect(index);
    if (connected.ok()) return Status();
    MemberFacts& facts = survey_.members[index];
    facts.failure = connected;
    connections_[index].reset();
    if (connected.code() != Code::kAlreadyExists) return Status();
    const MutexLock lock(mutex_);
    helpers_.erase(facts.host);  // the other recovery still needs it
    return connected.WithContext(facts.Label());
  });
}

Indexes AgentPool::WithoutVolume(const Indexes& members) const {
  const MutexLock lock(mutex_);
  Indexes lost;
  for (const std::size_t i : members) {
    if (member(i).host_facts && without_volume_.contains(member(i).host)) lost.push_back(i);
  }
  return lost;
}

Status AgentPool::CreateLostVolumes(const Indexes& members) {
  const Indexes lost = WithoutVolume(members);
  if (lost.empty()) return {};
  WARDEN_RETURN_IF_ERROR(Begin("Recreate the PVCs of " + survey_.LabelsOf(lost)));
  may_create_volumes_ = true;
  const std::vector<MemberFacts> planned = survey_.members;
  for (const std::size_t i : lost) {
    connections_[i].reset();
    const MutexLock lock(mutex_);
    places_[i].clear();
    without_volume_.erase(member(i).host);
  }
  WARDEN_RETURN_IF_ERROR(Open(lost));

  for (const std::size_t i : lost) {
    // The plan's facts stay, because the survey has added what only the other members know.
    const MemberFacts found = std::exchange(survey_.members[i], planned[i]);
    WARDEN_RETURN_IF_ERROR(found.failure.WithContext(found.Label()));
    // A new PVC can bind a retained volume, whose data may be the newest.
    const MemberData& data = found.host_facts.value().data;
    const bool has_files = data.age.has_value();
    if (data.state != DataState::kLost || has_files) {
      return {Code::kAborted,
              "the volume of " + found.Label() + " is not empty, so no member was changed",
              "run the command again to include its data in the plan"};
    }
  }
  return {};
}

void AgentPool::Print(const std::string& line) {
  const MutexLock lock(mutex_);
  transcript_.push_back(FormatTime(env_.clock.Now()) + " " + line);
  env_.progress.Step(line);
}

Status AgentPool::Begin(const std::string& title) {
  if (env_.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
  Print(title);
  return {};
}

Status AgentPool::RunOnAll(const std::string& title, const Indexes& members,
                           const std::function<Status(std::size_t)>& action, const char* outcome) {
  WARDEN_RETURN_IF_ERROR(Begin(title));
  const SteadyTime began = env_.clock.Steady();
  return ForAll(members, [&](std::size_t i) {
    Status done = action(i);
    const auto took = std::chrono::ceil<Seconds>(env_.clock.Steady() - began);
    const std::string failed = done.code() == Code::kCancelled ? "interrupted" : "FAILED";
    Print(fmt::format("  {}: {} {}", member(i).Label(),
                      done.ok() ? std::string(outcome) + " in" : failed + " after",
                      FormatDuration(took)));
    return done;
  });
}

std::string AgentPool::Relay(std::size_t index, const ParsedJson& head, bool shows_steps) {
  const std::optional<std::string> note = FindString(head, "note");
  const std::optional<std::string> detail = FindString(head, "detail");
  const std::string step = detail.value_or(FindString(head, "step").value_or(""));
  std::string line = "  " + member(index).Label() + ": " + note.value_or(step);
  const MutexLock lock(mutex_);
  transcript_.push_back(FormatTime(env_.clock.Now()) + " " + line);
  if (note || (shows_steps && !detail)) {
    env_.progress.Step(line);
  } else if (shows_steps) {
    env_.progress.Detail(line);
  } else if (!detail) {
    return line;
  }
  return "";
}

Result<ParsedJson> AgentPool::Exchange(std::size_t index, const AgentRequest& request,
                                       const Call& call) {
  remote::Connection& connection = *connections_[index];
  remote::Link& link = connection.link();
  // A hidden step of a change is shown if it takes long, to say what the host is waiting for.
  constexpr std::array kChanges = {Step::kStart, Step::kRemove, Step::kReplace, Step::kAdvance,
                                   Step::kUndo};
  std::optional<WaitNotice> notice;
  Status status = link.Send(WriteRecord(request));
  if (status.ok() && call.send) status = call.send(link);
  if (status.ok() && !call.receive.empty()) status = link.ReceiveFile(env_.files, call.receive);
  while (status.ok()) {
    const Result<remote::Message> message = link.Receive();
    status = message.status();
    if (!status.ok()) break;
    if (const ParsedJson* result = FindField(message->head, "result")) return *result;
    if (const auto done = FindInteger(message->head, "bytes_done")) {
      const std::int64_t total = FindInteger(message->head, "bytes_total").value_or(0);
      if (call.progress)
        call.progress(static_cast<std::uint64_t>(*done), static_cast<std::uint64_t>(total));
      continue;
    }
    if (!message->head.contains("control") && !message->head.contains("format")) {
      std::string hidden = Relay(index, message->head, call.shows_steps);
      if (hidden.empty() || std::ranges::count(kChanges, request.step) == 0) continue;
      notice.emplace([this, line = std::move(hidden)] {
        const MutexLock lock(mutex_);
        env_.progress.Step(line);
      });
      continue;
    }
    const Result<std::string> output = HandleAgentRequest(index, message->head);
    status = output.ok() ? link.Send({{"output", *output}}) : link.SendFailure(output.error());
  }
  return connection.Explain(status);
}

Result<ParsedJson> AgentPool::Ask(std::size_t index, AgentRequest request, const Call& call) {
  const MemberFacts& facts = member(index);
  if (!facts.host_facts)
    return facts.failure.WithContext(facts.Label()).WithCode(Code::kUnavailable);
  request.member = facts.host_facts->member;
  // These steps come before the plan is printed, so no stage title explains the wait.
  std::optional<WaitNotice> notice;
  const Step step = request.step;
  if (step == Step::kSample || step == Step::kCompare || step == Step::kCompareStopped) {
    notice = AnnounceWait(index, "comparing its data");
  } else if (step == Step::kCheckRepair || step == Step::kPreview) {
    notice = AnnounceWait(index, "running preflight checks");
  }
  if (!call.prefixes_errors) return Exchange(index, request, call);
  return Exchange(index, request, call).WithContext(facts.Label());
}

Status AgentPool::ForAll(const Indexes& members, const std::function<Status(std::size_t)>& action) {
  std::vector<Status> outcomes(members.size());
  {
    std::vector<std::jthread> threads;
    threads.reserve(members.size());
    for (std::size_t i = 0; i < members.size(); ++i) {
      threads.emplace_back([&, i] { outcomes[i] = action(members[i]); });
    }
  }
  std::erase_if(outcomes, [](const Status& each) { return each.ok(); });
  if (outcomes.empty()) return {};
  std::vector<std::string> causes;
  std::vector<Remedy> remedies;
  std::ranges::transform(outcomes, std::back_inserter(causes), &Status::cause);
  causes.erase(std::unique(causes.begin(), causes.end()), causes.end());
  std::ranges::transform(outcomes, std::back_inserter(remedies), &Status::remedy);
  return outcomes.front().WithCause(Join(causes, ". ")).WithRemedy(upkeep::JoinRemedies(remedies));
}

}  // namespace warden::recover
