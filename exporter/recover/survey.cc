#include "exporter/recover/survey.h"

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/recover/look.h"
#include "exporter/restore/run/apart.h"

namespace warden::recover {
namespace {

// An election after a start takes some seconds.
constexpr Seconds kElectionTime{8};

// Empty if no URL has a host that is safe to give to ssh.
std::string HostOf(const Member& member) {
  for (const auto* urls : {&member.peer_urls, &member.client_urls}) {
    for (const std::string& url : *urls) {
      const Result<config::Endpoint> endpoint = config::ParseEndpoint(url);
      const auto address = endpoint.ok() ? config::AddressOf(*endpoint) : std::nullopt;
      if (address && HasOnly(address->host, ".:_-") && !address->host.starts_with('-')) {
        return address->host;
      }
    }
  }
  return "";
}

class Surveyor {
 public:
  Surveyor(Fleet& fleet, const Options& options, const Tools& tools, std::string only)
      : fleet_(fleet),
        options_(options),
        tools_(tools),
        only_(std::move(only)),
        situation_(fleet.situation()),
        all_(situation_.members),
        installed_(machine::FindInstalled(tools.files, machine::ThisMachine())) {}

  Status Run() {
    if (only_.empty()) situation_.states = FindStoredStates(options_, tools_);
    if (options_.plan) {
      AddPlanned(*options_.plan);
    } else {
      AddFirstMembers();
    }
    while (opened_ < all_.size()) {
      const std::size_t first = opened_;
      WARDEN_RETURN_IF_ERROR(OpenNew());
      for (std::size_t i = first; i < opened_ && !options_.plan; ++i) AddListedBy(i);
    }
    if (all_.empty()) {
      return {Code::kNotFound,
              "no member of the cluster is known; run the command on the machine of a member, or "
              "add --host NAME=SSH-TARGET"};
    }
    WARDEN_RETURN_IF_ERROR(CheckGone());
    return only_.empty() ? AskAll() : Status();
  }

 private:
  void Add(Members list) {
    std::ranges::sort(list, {}, &Member::name);
    for (const Member& member : list) {
      const bool has_own_name = std::ranges::count(list, member.name, &Member::name) == 1;
      const auto known = std::ranges::find_if(all_, [&](const MemberFacts& each) {
        return IsSameMember(each.member, member) ||
               (has_own_name && !member.name.empty() && each.member.name == member.name);
      });
      if (known == all_.end()) {
        all_.push_back({.member = member});
      } else if (known->member.peer_urls.empty()) {
        known->member = member;
      }
    }
  }

  void AddPlanned(const restore::Plan& plan) {
    for (const datadir::NewMember& each : plan.cluster.members) {
      all_.push_back(
          {.member = {.name = each.name, .peer_urls = each.peer_urls}, .is_named = true});
    }
    const std::size_t planned = all_.size();
    if (!restore::StandsApart(plan)) Add(plan.snapshot.members);
    for (std::size_t i = planned; i < all_.size(); ++i) all_[i].is_gone = true;
  }

  // With --host alone, the etcd of the operator's machine may have nothing to do with the cluster.
  bool IsMeant(const Members& list) const {
    return options_.is_cluster_named || options_.hosts.empty() ||
           std::ranges::any_of(
               list, [&](const Member& each) { return options_.hosts.contains(each.name); });
  }

  void AddFirstMembers() {
    const LiveView view = AskCluster(etcd::OptionsOf(options_.cluster), tools_.clock, tools_.stop);
    asks_directly_ = IsMeant(view.Listed()) || options_.is_cluster_named;
    if (asks_directly_) situation_.own_view = view;
    Add(situation_.own_view.Listed());
    for (const StoredState& state : situation_.states) {
      if (state.is_latest) Add(state.members);
    }
    if (!options_.is_cluster_named && installed_.size() == 1) {
      const machine::InstalledEtcd& own = installed_.front();
      Members list = ParseMembers(own.initial_cluster);
      list.push_back({.name = own.name, .peer_urls = own.peer_urls});
      if (!own.is_hint && IsMeant(list)) Add({list.back()});
    }
    for (const auto& [name, host] : options_.hosts) Add({{.name = name}});
    if (!all_.empty() || !options_.is_cluster_named) return;
    for (const config::Endpoint& each : options_.cluster.endpoints) {
      all_.push_back({.member = {.client_urls = {each.url}}});
    }
  }

  void AddListedBy(std::size_t index) {
    if (!all_[index].machine) return;
    const MachineFacts machine = *all_[index].machine;
    if (machine.journal && machine.journal->stage != Stage::kUndone) {
      const Result<restore::Plan> plan = restore::ParsePlan(machine.journal->plan);
      if (plan.ok() && machine.journal->is_unfinished()) Add(ParseMembers(plan->InitialCluster()));
    }
    Add(machine.data.members);
    Add(machine.awaited);
    for (MemberFacts& each : all_) {
      const auto is_same = [&](const Member& other) { return IsSameMember(other, each.member); };
      each.is_awaited = each.is_awaited || std::ranges::any_of(machine.awaited, is_same);
    }
    const bool has_list = std::ranges::any_of(all_, [](const MemberFacts& each) {
      return each.machine && each.machine->data.members.size() > 1;
    });
    const bool has_backup = std::ranges::any_of(
        situation_.states, [](const StoredState& each) { return !each.members.empty(); });
    if (!has_list && !has_backup) Add(ParseMembers(machine.initial_cluster));
  }

  bool IsLocal(const Member& member) const {
    const auto own = FindOwnEtcd(member, installed_);
    if (!own.ok()) return false;
    if (!member.peer_urls.empty()) return IsSameMember(member, {.peer_urls = own->peer_urls});
    return std::ranges::find_first_of(own->client_urls, member.client_urls) !=
           own->client_urls.end();
  }

  Status OpenNew() {
    Indexes wanted;
    for (; opened_ < all_.size(); ++opened_) {
      MemberFacts& each = all_[opened_];
      const auto named = options_.hosts.find(each.Label());
      each.is_named = each.is_named || named != options_.hosts.end();
      const bool is_local = named == options_.hosts.end() && IsLocal(each.member);
      if (!is_local)
        each.host = named == options_.hosts.end() ? HostOf(each.member) : named->second;
      each.is_gone = each.is_gone || std::ranges::count(options_.gone, each.Label()) > 0;
      if (!is_local && each.host.empty()) each.failure = "its URLs have no host";
      const bool is_wanted =
          only_.empty() || only_ == each.Label() || only_ == FormatId(each.member.id);
      if (is_wanted && !each.is_gone && each.failure.empty()) wanted.push_back(opened_);
    }
    return fleet_.Open(wanted);
  }

  Status CheckGone() const {
    std::vector<std::string> names;
    std::ranges::transform(all_, std::back_inserter(names), &MemberFacts::Label);
    for (const std::string& name : options_.gone) {
      if (std::ranges::count(names, name) > 0) continue;
      return {Code::kInvalidArgument,
              "--gone " + name + ": no member has this name; the members are " + Join(names, ", ")};
    }
    return {};
  }

  bool AnyWorks() const {
    return std::ranges::any_of(all_, [&](const MemberFacts& each) {
      const LiveMember* live = situation_.LiveOf(each);
      return live != nullptr && live->works;
    });
  }

  // The answers come after all looks at the files, so a member that works is never behind them.
  Status AskAll() {
    Indexes reached;
    std::size_t running = 0;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (!all_[i].machine) continue;
      reached.push_back(i);
      const MachineFacts& machine = *all_[i].machine;
      if (machine.is_running && machine.data.state == DataState::kWhole) ++running;
    }
    const SteadyTime end = tools_.clock.Steady() + kElectionTime;
    situation_.own_view = {};
    do {
      WARDEN_RETURN_IF_ERROR(
          Fleet::ForAll(reached, [&](std::size_t i) { return Refresh(fleet_, i); }));
    } while (!AnyWorks() && 2 * running > all_.size() && tools_.clock.Steady() < end &&
             (Pause(Milliseconds(500), tools_.stop), !tools_.stop.stop_requested()));
    if (asks_directly_ && reached.size() < all_.size()) {
      situation_.own_view =
          AskCluster(etcd::OptionsOf(options_.cluster), tools_.clock, tools_.stop);
    }
    situation_.now = tools_.clock.Now();
    return options_.names_state() ? Status() : CompareData(reached);
  }

  Status CompareData(const Indexes& reached) {
    for (const std::size_t i : reached) {
      const std::vector<LiveMember>& seen = all_[i].view.members;
      const auto answering = std::ranges::count_if(seen, &LiveMember::answers);
      if (answering < 2 || 2 * answering <= std::ssize(seen)) continue;
      WARDEN_ASSIGN_OR_RETURN(
          const ParsedJson answer,
          fleet_.Ask(i, {.step = Step::kCompare, .members = all_[i].view.Listed()}));
      WARDEN_ASSIGN_OR_RETURN(situation_.hashes, ReadRecord<HashVerdict>(answer));
      break;
    }
    return {};
  }

  Fleet& fleet_;
  const Options& options_;
  const Tools& tools_;
  const std::string only_;
  Situation& situation_;
  std::vector<MemberFacts>& all_;
  const std::vector<machine::InstalledEtcd> installed_;
  std::size_t opened_ = 0;
  bool asks_directly_ = false;
};

}  // namespace

Status Survey(Fleet& fleet, const Options& options, const Tools& tools, const std::string& only) {
  return Surveyor(fleet, options, tools, only).Run();
}

Status Refresh(Fleet& fleet, std::size_t index) {
  Request request{.step = Step::kAsk};
  for (const MemberFacts& each : fleet.situation().members) request.members.push_back(each.member);
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson answer, fleet.Ask(index, std::move(request)));
  WARDEN_ASSIGN_OR_RETURN(fleet.situation().members[index].view, ReadRecord<LiveView>(answer));
  return {};
}

}  // namespace warden::recover
