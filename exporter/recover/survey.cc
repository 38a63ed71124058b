#include "exporter/recover/survey.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/host.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/machine/stored_member.h"
#include "exporter/recover/database.h"
#include "exporter/recover/direct_store.h"
#include "exporter/recover/host_comparison.h"
#include "exporter/recover/inspection.h"
#include "exporter/recover/restore_progress.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/snapshot_file.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/succession.h"

namespace warden::recover {
namespace {

// How long to wait for an election, in case the members have only just started.
constexpr Seconds kElectionWait{8};

class Surveyor {
 public:
  Surveyor(AgentPool& agents, const Options& options, const Env& env, std::string only)
      : agents_(agents),
        options_(options),
        env_(env),
        only_(std::move(only)),
        survey_(agents.survey()),
        all_(survey_.members) {}

  Status Run() {
    // If this host cannot be searched, its member is reached through ssh.
    auto installed = machine::FindInstalled(env_.files, machine::ThisMachine());
    if (installed.ok()) installed_ = *installed;
    if (!installed.ok()) env_.progress.Note("not checked: " + installed.error().message());
    if (options_.workload) {
      WARDEN_RETURN_IF_ERROR(OpenReplicas(*options_.workload));
    } else if (options_.plan) {
      AddPlanned(*options_.plan);
    } else {
      AddFirstMembers();
      // A distribution's hosts may have no SSH, so the operator cannot specify them with --host.
      if (all_.empty() && !options_.distribution.empty()) {
        WARDEN_ASSIGN_OR_RETURN(Members listed, ReadMembersOfFile());
        Add(std::move(listed));
      }
    }
    WARDEN_RETURN_IF_ERROR(OpenAll());
    if (options_.plan) {
      AddUnplanned(*options_.plan);
      WARDEN_RETURN_IF_ERROR(OpenAll());
    } else if (options_.is_cluster_named && !options_.workload) {
      WARDEN_RETURN_IF_ERROR(VisitEndpoints());
    }
    if (all_.empty()) {
      const Remedy remedy(
          "run the command on a member's host, or add --host NAME=SSH-TARGET. If etcd was removed, "
          "first recreate its service or container. After `kubeadm reset`, see ",
          {"help", {"kubernetes#after-kubeadm-reset"}});
      const Remedy of_distribution(". For a new host of a Kubernetes distribution, see ",
                                   {"help", {"distributions"}});
      return {Code::kNotFound, "no member of the cluster is known", remedy.Then(of_distribution)};
    }
    WARDEN_RETURN_IF_ERROR(CheckGone());
    ReadJournals();
    if (!options_.plan && options_.is_cluster_named) ForgetForeignHosts();
    survey_.distribution = options_.distribution;
    for (const std::size_t i : agents_.Reached()) {
      const std::string& found = all_[i].host_facts.value().distribution;
      if (!found.empty()) survey_.distribution = found;
    }
    survey_.needs_handover =
        !options_.distribution.empty() || machine::RestoresItself(survey_.distribution);
    return only_.empty() ? QueryAll() : Status();
  }

 private:
  void Add(Members list) {
    std::ranges::sort(list, {}, &Member::name);
    for (const Member& member : list) {
      const bool has_own_name = std::ranges::count(list, member.name, &Member::name) == 1;
      const auto known = std::ranges::find_if(all_, [&](const MemberFacts& each) {
        return SharePeerUrl(each.member, member) ||
               (has_own_name && !member.name.empty() && each.member.name == member.name);
      });
      if (known == all_.end()) {
        all_.push_back({.member = member});
      } else if (known->member.peer_urls.empty()) {
        known->member = member;
      } else if (known->member.id == 0 && SharePeerUrl(known->member, member)) {
        known->member.id = member.id;
      } else if (known->member.name.empty() && has_own_name) {
        known->member.name = member.name;  // etcd has no name for a member that has never started
      }
    }
  }

  void AddPlanned(const restore::Plan& plan) {
    for (const datadir::NewMember& each : plan.cluster.members) {
      all_.push_back(
          {.member = {.name = each.name, .peer_urls = each.peer_urls}, .is_named = true});
    }
  }

  // The cluster may have had other members when the snapshot was taken, and may have more now.
  void AddUnplanned(const restore::Plan& plan) {
    const std::size_t planned = all_.size();
    if (!restore::StandsApart(plan)) Add(plan.snapshot.members);
    for (const std::size_t i : agents_.Reached()) {
      const Members current = all_[i].host_facts.value().data.members;
      if (FindIn(current, all_[i].member) != nullptr) Add(current);
    }
    for (std::size_t i = planned; i < all_.size(); ++i) all_[i].is_gone = true;
  }

  // Each replica is meant to be a member. The data and the backups can name further members.
  Status OpenReplicas(const workload::Workload& workload) {
    for (const workload::Replica& each : workload.ListReplicas()) {
      all_.push_back({.member = {.name = each.name}, .host = each.place, .is_named = true});
    }
    WARDEN_RETURN_IF_ERROR(OpenAll());
    const auto lacks_volume = [](const MemberFacts& each) {
      return each.failure.Is(machine::kNoVolume);
    };
    // A table of unknown members would suggest an outage, although they may all be healthy.
    if (!all_.empty() && std::ranges::all_of(all_, lacks_volume)) {
      const Remedy see_status("", {"status"}, " shows which members are down, and why");
      return all_.front()
          .failure.WithCause("cannot recover this cluster, because its data is not in volumes")
          .AndRemedy(see_status);
    }
    for (const BackupState& state : survey_.states) Add(state.members);
    return {};
  }

  // With only --host, the etcd on the operator's host may be unrelated to the cluster.
  bool IsTargetCluster(const Members& list) const {
    return options_.is_cluster_named || options_.hosts.empty() ||
           std::ranges::any_of(
               list, [&](const Member& each) { return options_.hosts.contains(each.name); });
  }

  void AddFirstMembers() {
    const LiveView view = QueryCluster(etcd::OptionsOf(options_.cluster), env_.clock, env_.stop);
    queries_directly_ = IsTargetCluster(view.Listed()) || options_.is_cluster_named;
    if (queries_directly_) survey_.own_view = view;
    Add(survey_.own_view.Listed());
    for (const BackupState& state : survey_.states) Add(state.members);
    if (!options_.is_cluster_named && installed_.size() == 1) AddOwnMember(installed_.front());
    for (const auto& [name, host] : options_.hosts) Add({{.name = name}});
  }

  void AddOwnMember(const machine::InstalledEtcd& own) {
    Members list = ParseMembers(own.initial_cluster);
    list.push_back({.name = own.name, .peer_urls = own.peer_urls});
    if (own.is_hint || !IsTargetCluster(list)) return;
    if (own.distribution.empty() || !own.peer_urls.empty()) return Add({list.back()});

    // A stopped distribution may not reveal its peer URL. The data or the snapshot can have it.
    const auto is_local = [&](const MemberFacts& each) { return IsLocal(each.member); };
    Add(MembersOf(machine::ReadStoredMember(env_.files, own.data_dir, own.wal_dir).members));
    if (std::ranges::any_of(all_, is_local)) return;
    // The snapshot may be from another cluster, so its other hosts are not contacted.
    const auto listed = ReadMembersOfFile().IgnoreError("the planner reports an unusable file");
    for (const Member& each : listed.value_or(Members())) {
      if (IsLocal(each)) return Add({each});
    }
    Add({{.name = own.name, .client_urls = own.listen_client_urls}});
  }

  Result<Members> ReadMembersOfFile() const {
    const recovery_point::Request& named = options_.source;
    if (named.source.empty() || recovery_point::NamesBackup(named.source)) return Members();
    WARDEN_ASSIGN_OR_RETURN(
        const offsite::UnpackedFile unpacked,
        recovery_point::Unpack(env_.files, named.source, named.fetch.identity_file, env_.progress,
                               env_.stop));
    WARDEN_ASSIGN_OR_RETURN(const Database snapshot, Database::Open(env_.files, unpacked.path()));
    return MembersOf(snapshot.keys().contents().members);
  }

  Status OpenAll() {
    while (opened_ < all_.size()) {
      const std::size_t first = opened_;
      WARDEN_RETURN_IF_ERROR(OpenNew());
      for (std::size_t i = first; i < opened_ && !options_.plan; ++i) AddListedBy(i);
    }
    return {};
  }

  // A member that has joined after the last backup is in no list if the others have lost their
  // data.
  Status VisitEndpoints() {
    const std::size_t listed = all_.size();
    for (const config::Endpoint& endpoint : options_.cluster.endpoints) {
      const Member unnamed{.client_urls = {endpoint.url}};
      const auto known = std::ranges::find_if(all_, [&](const MemberFacts& each) {
        return machine::ShareAnAddress(each.member.client_urls, unnamed.client_urls, env_) ||
               (each.member.client_urls.empty() && HostOf(each.member) == HostOf(unnamed));
      });
      if (known != all_.end()) {
        known->is_configured = true;
      } else if (only_.empty()) {
        all_.push_back({.member = unnamed, .is_configured = true});
      }
    }
    WARDEN_RETURN_IF_ERROR(OpenNew());
    DropDuplicates(listed);
    for (std::size_t i = 0; i < opened_; ++i) AddListedBy(i);
    return OpenAll();
  }

  // After a restore with etcdutl's defaults, the data has localhost and the settings do not.
  static bool HasPeerUrlOf(const MemberFacts& host, const Member& member) {
    if (SharePeerUrl(member, host.member)) return true;
    const Members& stored = host.host_facts.value().data.members;
    return stored.size() == 1 && SharePeerUrl(member, stored.front()) &&
           std::ranges::all_of(member.peer_urls, machine::IsLoopbackUrl);
  }

  // An endpoint can be a proxy, or another address of a member that is known.
  void DropDuplicates(std::size_t first_endpoint) {
    Indexes duplicates;
    for (std::size_t i = first_endpoint; i < all_.size(); ++i) {
      const std::optional<std::size_t> duplicate =
          all_[i].host_facts ? std::nullopt : agents_.FindDuplicate(i);
      if (duplicate) all_[*duplicate].is_configured = true;
      const bool is_local_proxy =
          !all_[i].host_facts && first_endpoint > 0 && IsLocalhost(all_[i].host);
      if (duplicate || is_local_proxy) duplicates.push_back(i);
      for (std::size_t other = 0; other < first_endpoint && all_[i].host_facts; ++other) {
        if (!all_[other].host_facts && HasPeerUrlOf(all_[i], all_[other].member))
          duplicates.push_back(other);
      }
    }
    agents_.Drop(duplicates);
    opened_ = all_.size();
  }

  // The hosts' journals record restores that the local backup directory may not know about.
  void ReadJournals() {
    std::vector<backup::RestoredCluster> restores = survey_.lineage.restores();
    std::vector<std::uint64_t> undone = ListManuallyUndone(survey_);
    for (const std::size_t i : agents_.Reached()) {
      const std::optional<Journal> journal = all_[i].host_facts.value().journal;
      const Result<restore::Plan> plan = restore::ParsePlan(journal ? journal->plan : "");
      if (journal && !plan.ok()) all_[i].host_facts.value().unchecked.push_back(plan.error());
      if (!journal || !plan.ok() || journal->stage == Stage::kPrepared) continue;
      if (journal->stage == Stage::kUndone) undone.push_back(plan->cluster.id);
      restores.push_back(restore::SuccessorOf(*plan, plan->created));
      if (plan->bump) {
        RecordRevisionBump(plan->cluster.id,
                           {plan->RestoredFacts().revision, plan->new_revision()});
      }
    }
    std::erase_if(restores, [&](const auto& each) {
      return std::ranges::count(undone, each.cluster_id) > 0;
    });
    survey_.lineage = backup::Lineage(std::move(restores));
    survey_.now = env_.clock.Now();  // an abandoned timeline expires with time
    DropObsoleteStates(survey_, undone);
  }

  // A host that an old backup lists as a member may now run another cluster.
  void ForgetForeignHosts() {
    std::set<std::uint64_t> own_ids;
    for (const BackupState& state : survey_.states) {
      own_ids.insert(state.history.cluster_id.value_or(0));
    }
    for (const MemberFacts& each : all_) {
      if (each.host_facts && (each.is_configured || each.is_named)) {
        own_ids.insert(each.host_facts->data.history.cluster_id.value_or(0));
      }
    }
    const auto has_foreign_id = [&](const MemberFacts& each) {
      const std::optional<std::uint64_t>& id = each.host_facts.value().data.history.cluster_id;
      return id && std::ranges::none_of(own_ids, [&](std::uint64_t own) {
               return own == *id || survey_.lineage.AreRelated(own, *id);
             });
    };
    Members listed = survey_.own_view.Listed();
    for (const std::size_t i : agents_.Reached()) {
      if (!has_foreign_id(all_[i])) {
        std::ranges::copy(all_[i].host_facts.value().data.members, std::back_inserter(listed));
      }
    }
    for (const std::size_t i : agents_.Reached()) {
      MemberFacts& each = all_[i];
      const mvcc::HistorySummary& history = each.host_facts.value().data.history;
      if (!has_foreign_id(each) || !history.has_writes() || each.is_awaited ||
          FindIn(listed, each.member) != nullptr) {
        continue;
      }
      // A cluster that lists one of our members is not foreign, but the other side of a split.
      const auto is_ours = [&](const Member& other) { return FindIn(listed, other) != nullptr; };
      if (std::ranges::any_of(each.host_facts.value().data.members, is_ours)) continue;
      each.failure = Refusal("its host has data from another cluster, " +
                             FormatId(history.cluster_id.value_or(0)));
      each.host_facts.reset();
    }
  }

  void RecordRevisionBump(std::uint64_t cluster_id, const mvcc::RevisionBump& bump) {
    for (MemberFacts& member : all_) {
      if (member.host_facts && member.host_facts->data.history.cluster_id == cluster_id) {
        member.host_facts->data.history.bump = bump;
      }
    }
    for (BackupState& state : survey_.states) {
      if (state.history.cluster_id == cluster_id) state.history.bump = bump;
    }
  }

  void AddListedBy(std::size_t index) {
    if (!all_[index].host_facts) return;
    const HostFacts host_facts = *all_[index].host_facts;
    if (host_facts.journal && host_facts.journal->stage != Stage::kUndone) {
      const Result<restore::Plan> plan = restore::ParsePlan(host_facts.journal->plan);
      if (plan.ok() && host_facts.journal->is_unfinished())
        Add(ParseMembers(plan->InitialCluster()));
    }
    Add(host_facts.data.members);
    Add(host_facts.awaited);
    for (MemberFacts& each : all_) {
      each.is_awaited = each.is_awaited || FindIn(host_facts.awaited, each.member) != nullptr;
    }
    const bool has_list = std::ranges::any_of(all_, [](const MemberFacts& each) {
      return each.host_facts && each.host_facts->data.members.size() > 1;
    });
    const bool has_backup = std::ranges::any_of(
        survey_.states, [](const BackupState& each) { return !each.members.empty(); });
    // Hosts that were added only to a single member's settings can have formed their own cluster.
    const MemberData& data = host_facts.data;
    const bool is_alone = data.state == DataState::kIntact && data.members.size() == 1;
    if (!has_list && (is_alone || !has_backup)) Add(ParseMembers(host_facts.initial_cluster));
  }

  // A reinstalled host has no etcd to recognize it by. If it has only the member's name, its agent
  // reports that the address has changed.
  bool IsReinstalledHostOf(const Member& member) const {
    if (options_.destination_arguments.empty()) return false;
    const auto is_own = [&](const std::string& url) {
      return !machine::IsLoopbackUrl(url) && machine::ResolvesToThisHost(url, env_);
    };
    return member.name == ToLower(HostName()) || std::ranges::any_of(member.peer_urls, is_own);
  }

  bool IsLocal(const Member& member) const {
    if (installed_.empty()) return IsReinstalledHostOf(member);
    const auto own = FindLocalEtcd(member, installed_);
    if (!own.ok()) return false;
    if (member.peer_urls.empty()) return ServesAt(*own, member.client_urls);
    if (SharePeerUrl(member, MemberOf(*own))) return true;
    // The configured peer URL can be stale. Many hosts advertise the same loopback URL.
    return std::ranges::any_of(member.client_urls, [&](const std::string& url) {
      const bool is_unique =
          !machine::IsLoopbackUrl(url) && url.find("//0.0.0.0") == std::string::npos;
      return is_unique && std::ranges::count(own->client_urls, url) > 0;
    });
  }

  void ChooseHost(MemberFacts& member) const {
    const auto named = options_.hosts.find(member.Label());
    member.is_named = member.is_named || named != options_.hosts.end();
    if (named == options_.hosts.end() && IsLocal(member.member)) return;
    member.host = named == options_.hosts.end() ? HostOf(member.member) : named->second;
    if (member.host.empty()) member.failure = Refusal("its URLs have no host");
    if (!options_.uses_ssh) member.failure = Refusal("--no-ssh skips its host");
  }

  Status OpenNew() {
    Indexes wanted;
    for (; opened_ < all_.size(); ++opened_) {
      MemberFacts& each = all_[opened_];
      each.is_gone = each.is_gone || std::ranges::count(options_.gone, each.Label()) > 0;
      if (!options_.workload) {
        ChooseHost(each);
      } else if (each.host.empty()) {
        each.failure = Refusal("no pod or container of the workload has this member",
                               "scale the workload up or create the member again, or add --gone " +
                                   ShellWord(each.Label()) + " if it is permanently lost");
      }
      const bool is_wanted = only_.empty() || each.IsCalled(only_);
      if (each.is_gone) each.failure = Refusal("it is declared gone");
      if (!is_wanted) each.failure = Refusal("it was not asked");
      if (each.failure.ok()) wanted.push_back(opened_);
    }
    WARDEN_RETURN_IF_ERROR(agents_.Open(wanted));
    std::erase_if(wanted, [&](std::size_t i) { return !UseConfiguredHost(all_[i]); });
    return agents_.Open(wanted);
  }

  // After hosts have moved, only the settings have their new addresses. The agent there still has
  // to find this member before it gets any credentials.
  bool UseConfiguredHost(MemberFacts& member) const {
    if (member.host_facts || member.is_named || member.host.empty()) return false;
    for (const MemberFacts& other : all_) {
      if (!other.host_facts) continue;
      // Usually the settings are the outdated ones, so they count only on a host that has moved.
      const std::vector<std::string> stored = other.host_facts->setup.stored.PeerUrls();
      if (stored.empty() || stored == other.host_facts->configured_peer_urls) continue;
      for (const Member& configured : ParseMembers(other.host_facts->initial_cluster)) {
        const std::string host = HostOf(configured);
        if (configured.name != member.member.name || host.empty() || host == member.host) continue;
        member.host = host;
        member.failure = {};
        return true;
      }
    }
    return false;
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
    return std::ranges::any_of(all_, [&](const MemberFacts& each) { return survey_.Works(each); });
  }

  // Runs after all files were read, so that a working member never appears to lag them.
  Status QueryAll() {
    const Indexes reached = agents_.Reached();
    const auto running = std::ranges::count_if(all_, [](const MemberFacts& each) {
      return each.host_facts && each.host_facts->is_running &&
             each.host_facts->data.state == DataState::kIntact;
    });
    const bool may_elect = 2 * running > std::ssize(reached);
    const SteadyTime end = env_.clock.Steady() + kElectionWait;
    survey_.own_view = {};
    while (!env_.stop.stop_requested()) {
      WARDEN_RETURN_IF_ERROR(
          AgentPool::ForAll(reached, [&](std::size_t i) { return RefreshLiveView(agents_, i); }));
      if (AnyWorks() || !may_elect || env_.clock.Steady() >= end) break;
      Pause(Milliseconds(500), env_.stop);
    }
    if (queries_directly_ && reached.size() < all_.size()) {
      survey_.own_view = QueryCluster(etcd::OptionsOf(options_.cluster), env_.clock, env_.stop);
    }
    survey_.now = env_.clock.Now();
    CompareHosts(survey_, options_.ignored, static_cast<bool>(options_.plan));
    if (options_.has_restore_source() || !options_.compares_hashes) return {};
    WARDEN_RETURN_IF_ERROR(CompareRunning(reached));
    return CompareStopped(reached);
  }

  Status CompareRunning(const Indexes& reached) {
    for (const std::size_t i : reached) {
      const std::vector<LiveMember>& seen = all_[i].view.members;
      const auto responding = std::ranges::count_if(seen, &LiveMember::responds);
      if (responding < 2 || 2 * responding <= std::ssize(seen)) continue;
      WARDEN_ASSIGN_OR_RETURN(survey_.hashes,
                              agents_.AskFor<HashComparison>(
                                  i, {.step = Step::kCompare, .members = all_[i].view.Listed()}));
      break;
    }
    return {};
  }

  Status CompareStopped(const Indexes& reached) {
    Members working;
    for (const MemberFacts& each : all_) {
      if (survey_.Works(each)) working.push_back(each.member);
    }
    // The members of k0s accept no client from another host.
    if (working.empty() || survey_.distribution == machine::kK0s) return {};
    for (const std::size_t i : reached) {
      HostFacts& host_facts = all_[i].host_facts.value();
      if (host_facts.is_running || host_facts.data.state != DataState::kIntact) continue;
      WARDEN_ASSIGN_OR_RETURN(
          const auto verdict,
          agents_.AskFor<HashComparison>(i, {.step = Step::kCompareStopped, .members = working}));
      all_[i].differs = !verdict.mismatched.empty();
      if (!verdict.failure.empty())
        host_facts.unchecked.push_back(Refusal("hash: " + verdict.failure));
    }
    return {};
  }

  AgentPool& agents_;
  const Options& options_;
  const Env& env_;
  const std::string only_;
  ClusterSurvey& survey_;
  std::vector<MemberFacts>& all_;
  std::vector<machine::InstalledEtcd> installed_;
  std::size_t opened_ = 0;
  bool queries_directly_ = false;
};

}  // namespace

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

Status SurveyCluster(AgentPool& agents, const Options& options, const Env& env,
                     const std::string& only) {
  return Surveyor(agents, options, env, only).Run();
}

Status RefreshLiveView(AgentPool& agents, std::size_t index) {
  AgentRequest request{.step = Step::kQueryCluster};
  for (const MemberFacts& each : agents.survey().members) request.members.push_back(each.member);
  WARDEN_ASSIGN_OR_RETURN(agents.survey().members[index].view,
                          agents.AskFor<LiveView>(index, std::move(request)));
  return {};
}

}  // namespace warden::recover
