#include "exporter/recover/fleet.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "exporter/base/text.h"

namespace warden::recover {

Result<std::unique_ptr<Fleet>> Fleet::Create(const Options& options, std::string version,
                                             const Tools& tools) {
  auto fleet = std::make_unique<Fleet>(options, std::move(version), tools);
  WARDEN_ASSIGN_OR_RETURN(fleet->program_, remote::OwnProgram::Read(tools.files));
  // Each machine finds its own certificates unless the operator has named some.
  etcd::ClusterOptions access = etcd::OptionsOf(options.cluster);
  if (!options.is_cluster_named) access.tls = {};
  WARDEN_ASSIGN_OR_RETURN(fleet->credentials_, Credentials::Read(tools.files, access));
  return fleet;
}

std::vector<std::string> Fleet::Transcript() const {
  const MutexLock lock(mutex_);
  return transcript_;
}

Status Fleet::Connect(std::size_t index) {
  MemberFacts& facts = situation_.members[index];
  // An agent can wait for the whole time limit without a word.
  const Milliseconds patience = options_.timeout + 2 * remote::kSilenceMax;
  WARDEN_ASSIGN_OR_RETURN(
      connections_[index],
      remote::Connection::Open({facts.host, options_.ssh_config}, program_, patience));
  if (connections_[index]->version() != version_) {
    return {Code::kFailedPrecondition,
            "this etcd-warden does not run there, and the installed program has another version"};
  }
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson answer, Exchange(index,
                                                            {.step = Step::kOpen,
                                                             .member = facts.member,
                                                             .credentials = credentials_,
                                                             .timeout = options_.timeout},
                                                            Call()));
  WARDEN_ASSIGN_OR_RETURN(facts.machine, ReadRecord<MachineFacts>(answer));
  const Member& own = facts.machine->member;
  facts.member.name = own.name;
  if (facts.member.peer_urls.empty()) facts.member.peer_urls = own.peer_urls;
  if (!own.client_urls.empty()) facts.member.client_urls = own.client_urls;
  return {};
}

Status Fleet::Open(const Indexes& members) {
  connections_.resize(situation_.members.size());
  return ForAll(members, [&](std::size_t index) {
    const Status connected = Connect(index);
    if (connected.ok()) return Status();
    MemberFacts& facts = situation_.members[index];
    facts.failure = connected.message();
    connections_[index].reset();
    return connected.code() == Code::kAlreadyExists ? connected.WithContext(facts.Label())
                                                    : Status();
  });
}

void Fleet::Say(const std::string& line) {
  const MutexLock lock(mutex_);
  transcript_.push_back(FormatTime(tools_.clock.Now()) + " " + line);
  tools_.progress.Step(line);
}

void Fleet::Relay(std::size_t index, const ParsedJson& head, bool shows_steps) {
  const std::optional<std::string> note = FindString(head, "note");
  const std::string text = note.value_or(FindString(head, "step").value_or(""));
  const std::string line = "  " + member(index).Label() + ": " + text;
  const MutexLock lock(mutex_);
  transcript_.push_back(FormatTime(tools_.clock.Now()) + " " + line);
  if (shows_steps || note) tools_.progress.Step(line);
}

Result<ParsedJson> Fleet::Exchange(std::size_t index, const Request& request, const Call& call) {
  remote::Connection& connection = *connections_[index];
  remote::Link& link = connection.link();
  Status status = link.Send(WriteRecord(request));
  if (status.ok() && call.send) status = call.send(link);
  if (status.ok() && !call.receive.empty()) status = link.ReceiveFile(tools_.files, call.receive);
  while (status.ok()) {
    const Result<remote::Message> message = link.Receive();
    status = message.status();
    if (!status.ok()) break;
    if (const ParsedJson* result = FindField(message->head, "result")) return *result;
    Relay(index, message->head, call.shows_steps);
  }
  return connection.Explain(status);
}

Result<ParsedJson> Fleet::Ask(std::size_t index, Request request, const Call& call) {
  const MemberFacts& facts = member(index);
  if (!facts.machine) return Status(Code::kUnavailable, facts.Label() + ": " + facts.failure);
  request.member = facts.machine->member;
  return Exchange(index, request, call).WithContext(facts.Label());
}

Status Fleet::ForAll(const Indexes& members, const std::function<Status(std::size_t)>& action) {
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
  std::vector<std::string> messages;
  std::ranges::transform(outcomes, std::back_inserter(messages), &Status::message);
  return {outcomes.front().code(), Join(messages, ". ")};
}

}  // namespace warden::recover
