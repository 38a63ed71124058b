#include "exporter/recover/agent.h"

#include <fmt/core.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "exporter/backup/manifest.h"
#include "exporter/backup/save.h"
#include "exporter/base/host.h"
#include "exporter/base/record_store.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/base/writable.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/client_access.h"
#include "exporter/machine/kubeadm_checks.h"
#include "exporter/machine/listens.h"
#include "exporter/recover/api_server_check.h"
#include "exporter/recover/empty_node.h"
#include "exporter/recover/inspector.h"
#include "exporter/recover/link_adapters.h"
#include "exporter/recover/member_steps.h"
#include "exporter/recover/readiness.h"
#include "exporter/recover/salvage.h"
#include "exporter/recover/upgrade_check.h"
#include "exporter/remote/link.h"
#include "exporter/upkeep/claim.h"
#include "exporter/upkeep/member_change.h"
#include "exporter/upkeep/member_guard.h"
#include "exporter/upkeep/replace_member.h"

namespace warden::recover {
namespace {

constexpr const char* kStateDirectory = "/var/lib/etcd-warden-recover";
// The lock must work on a full disk, too.
constexpr const char* kLockDirectory = "/run/etcd-warden-recover";
constexpr Seconds kAwaitedAgeMax{24 * 3600};

// Where the agent of one etcd keeps its files.
struct AgentPaths {
  Files::Path state;      // the journal, and the snapshot of a restore
  Files::Path scratch;    // the copy of the data for a rebuild
  Files::Path snapshots;  // of the running cluster
  Files::Path lock;
  Files::Path failed_start;
};

// A helper is removed when the command ends, so persistent files go on the member's volume.
AgentPaths PathsOf(const machine::InstalledEtcd& etcd) {
  Sha256 digest;
  digest.Add(etcd.data_dir.string());
  const std::string name = FormatHex(digest.Digest().substr(0, 8));
  if (etcd.supervisor) {
    const machine::WorkloadEtcd& workload = etcd.supervisor->workload();
    Files::Path state = machine::FindVolume(workload, etcd.data_dir) / ".etcd-warden";
    if (!workload.is_pod) state /= name;  // containers can share one volume
    const Files::Path temporary = ScratchDirectory();
    return {state, temporary / "work", state, temporary / "lock", state / "failed-start"};
  }
  const Files::Path state = Files::Path(kStateDirectory) / name;
  const Files::Path lock = Files::Path(kLockDirectory) / name;
  return {state, state / "work", kStateDirectory, lock, lock.string() + ".failed-start"};
}

// A member that advertises 0.0.0.0 is queried at the host of its peer URL.
std::string ClientUrlOf(const Member& member) {
  constexpr std::string_view kAnyAddress = "0.0.0.0";
  std::string url = member.client_urls.front();
  const std::size_t any = url.find("//" + std::string(kAnyAddress));
  const auto peer =
      machine::ParseHostAndPort(member.peer_urls.empty() ? "" : member.peer_urls.front());
  if (any != std::string::npos && peer.ok()) url.replace(any + 2, kAnyAddress.size(), peer->host);
  return url;
}

class Agent {
 public:
  Agent(remote::Link& link, std::stop_token stop)
      : link_(link), stop_(std::move(stop)), progress_(link) {}
  ~Agent() { RemoveWorkFiles(); }
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  Result<Json> Run(const AgentRequest& request) {
    if (request.step == Step::kIdentify) return Identify(request);
    if (request.step == Step::kOpen) return Open(request);
    if (inspector_ == nullptr) return Refusal("no member is open");
    // Only the command sees all hosts, so its peer URLs take precedence; see IdentifyMembers.
    const std::vector<std::string>& urls = request.member.peer_urls;
    if (!urls.empty() && urls != MemberOf(etcd_).peer_urls) etcd_.peer_urls = urls;
    const etcd::ClusterOptions access = AccessTo(request.members);
    progress_.set_measures(request.step == Step::kAdvance);
    switch (request.step) {
      case Step::kQueryCluster: {
        LiveView view = QueryCluster(local_access_, env_.clock, stop_);
        if (!request.members.empty()) AddPreflight(etcd_, request.members, env_, view);
        return WriteRecord(view);
      }
      case Step::kSample:
        return WriteRecord(inspector_->Sample(request.points, request.works));
      case Step::kCompare:
        return WriteRecord(
            CompareHashes(*etcd::MakeCluster(access, env_.clock), env_.clock, stop_));
      case Step::kCompareStopped:
        return WriteRecord(inspector_->CompareStopped(*etcd::MakeCluster(access, env_.clock)));
      case Step::kCheckRepair:
        return WriteRecord(inspector_->CheckRepair(request.members, credentials_));
      case Step::kTryBinary:
        return ReceiveAndTryBinary();
      case Step::kCheckStart:
      case Step::kGiveUpStart: {
        WARDEN_ASSIGN_OR_RETURN(const StartResult start,
                                inspector_->CheckStart(request.step == Step::kGiveUpStart));
        return WriteRecord(start);
      }
      case Step::kSalvage:
        return WriteRecord(Replay(request.has_base));
      case Step::kSalvagePages:
        return SalvagePages();
      case Step::kCountLaterWrites: {
        WARDEN_ASSIGN_OR_RETURN(const auto count,
                                CountWritesAfter(request.last_puts, WalDirectoryOf(etcd_), env_));
        return Json{{"count", WriteValue(count)}};
      }
      case Step::kReplace:
      case Step::kPreviewReplace:
        return Replace(request, access);
      case Step::kPreviewFiles: {
        WARDEN_ASSIGN_OR_RETURN(const FilesPreview preview, EmptyNode().PreviewFiles(link_));
        return WriteRecord(preview);
      }
      case Step::kReadApiServer:
        return WriteRecord(FileTexts::OfApiServer(files_, etcd_));
      case Step::kCheckApiServer: {
        WARDEN_ASSIGN_OR_RETURN(const ApiServerResult result,
                                AwaitOwnApiServer(etcd_, timeout_, env_));
        return WriteRecord(result);
      }
      case Step::kSave:
        return SaveCluster(access);
      default:
        WARDEN_RETURN_IF_ERROR(RunAction(request, access));
        return Json::object();
    }
  }

 private:
  Files::Path JournalFile() const { return paths_.state / "journal.json"; }
  Files::Path AwaitedFile() const { return paths_.state / "awaited.json"; }
  Files::Path WorkDirectory() const { return paths_.state / "work"; }
  EmptyNodeSteps EmptyNode() const { return {etcd_, env_, paths_.state, journal_.id}; }
  SalvageSteps Salvage() const { return {etcd_, env_, paths_.scratch, timeout_, paths_.snapshots}; }

  Status RunAction(const AgentRequest& request, const etcd::ClusterOptions& access) {
    const MemberSteps steps{.etcd = etcd_,
                            .access = access,
                            .env = env_,
                            .snapshot = WorkDirectory() / "snapshot.db",
                            .timeout = timeout_};
    switch (request.step) {
      case Step::kStart:
        inspector_->MarkLogBeforeStart();
        return steps.Start();
      case Step::kShowLog:
        return steps.ShowLog();
      case Step::kAwait:
        if (request.members.empty()) return RemoveIfThere(files_, AwaitedFile());
        WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(paths_.state));
        return SaveRecord(files_, AwaitedFile(), AwaitedMembers{env_.clock.Now(), request.members});
      case Step::kRemove:
        return Remove(request.member, access);
      case Step::kCheckSalvage:
        WARDEN_RETURN_IF_ERROR(Clear(paths_.scratch));
        return Salvage().Check();
      case Step::kPrepareBase:
        WARDEN_RETURN_IF_ERROR(Clear(paths_.scratch));
        return machine::CheckRoom(files_, paths_.scratch, request.base_bytes).status();
      case Step::kReceiveBase:
        return link_.ReceiveFile(files_, Salvage().base());
      case Step::kSendSalvaged:
        return SendFile(Salvage().output());
      case Step::kSalvageDatabase:
        return SendDatabase();
      case Step::kSendSnapshot:
        WARDEN_RETURN_IF_ERROR(Clear(paths_.scratch));
        WARDEN_RETURN_IF_ERROR(Save(local_access_, paths_.scratch / "running.db"));
        return SendFile(paths_.scratch / "running.db");
      case Step::kReceive:
        Clear(WorkDirectory()).IgnoreError("a failure shows when the file is created");
        WARDEN_RETURN_IF_ERROR(link_.ReceiveFile(files_, steps.snapshot));
        return steps.Preview(request);
      case Step::kPreview:
        WARDEN_RETURN_IF_ERROR(CheckIsManaged(etcd_));
        WARDEN_RETURN_IF_ERROR(CheckWriteAccess());
        WARDEN_RETURN_IF_ERROR(CheckRoomForSnapshot(request.journal.value_or(Journal())));
        return steps.Preview(request);
      case Step::kRestoreFiles:
        saved_manifest_.clear();
        return EmptyNode().RestoreFiles(link_);
      case Step::kReplaceFiles:
        return EmptyNode().ReplaceFiles(link_, data_cluster_id_);
      case Step::kRecord:
        return Record(request.journal.value_or(Journal()));
      case Step::kCheck:
        return steps.Check(request);
      case Step::kPreviewUndo:
        return steps.PreviewUndo(request);
      case Step::kUndo: {
        inspector_->MarkLogBeforeStart();
        const auto undo = [&] {
          return steps.Undo(request, journal_.was_running && !request.stays_stopped);
        };
        return request.undo_stage == restore::UndoStage::kStart ? EmptyNode().Undo(undo) : undo();
      }
      default:
        if (request.stage == restore::Stage::kStarting) inspector_->MarkLogBeforeStart();
        WARDEN_RETURN_IF_ERROR(steps.Advance(request));
        return request.stage == restore::Stage::kResuming ? EmptyNode().Finish() : Status();
    }
  }

  Status FindEtcdOf(const Member& member) {
    machine::InstalledOptions search = machine::ThisMachine();
    if (!saved_manifest_.empty()) search.edited[machine::kKubeadmEtcdManifest] = saved_manifest_;
    WARDEN_ASSIGN_OR_RETURN(const auto all, machine::FindInstalled(files_, search));
    WARDEN_ASSIGN_OR_RETURN(etcd_, FindLocalEtcd(member, all));
    return {};
  }

  Result<Json> Identify(const AgentRequest& request) {
    if (request.workload) {
      WARDEN_ASSIGN_OR_RETURN(etcd_, machine::DescribeFromHelper(files_, *request.workload)
                                         .WithContext("its layout is not understood"));
      etcd_.supervisor = std::make_shared<LinkSupervisor>(link_, *request.workload);
      WARDEN_ASSIGN_OR_RETURN(const std::string password, machine::ReadRootPassword(files_, etcd_));
      return WriteRecord(
          EtcdIdentity{MemberOf(etcd_), etcd_.source, password, !etcd_.server_tls.ca_file.empty()});
    }
    saved_manifest_ = request.saved_manifest;
    WARDEN_RETURN_IF_ERROR(FindEtcdOf(request.member));
    WARDEN_ASSIGN_OR_RETURN(const std::string boot,
                            files_.ReadAll("/proc/sys/kernel/random/boot_id", 100));
    // Containers share the kernel, but not the directory of the locks.
    WARDEN_ASSIGN_OR_RETURN(const std::uint64_t device, files_.Device("/run"));
    WARDEN_ASSIGN_OR_RETURN(const DirectoryEntry run, files_.Stat("/run"));
    return WriteRecord(EtcdIdentity{
        MemberOf(etcd_),
        Join({boot, std::to_string(device), std::to_string(run.inode), etcd_.data_dir.string()},
             " ")});
  }

  Result<Json> Open(const AgentRequest& request) {
    timeout_ = std::chrono::ceil<Milliseconds>(request.timeout);
    paths_ = PathsOf(etcd_);
    if (lock_ == nullptr) WARDEN_RETURN_IF_ERROR(TakeLock(paths_.lock));
    // An earlier agent may have changed the settings before it released the lock.
    if (!etcd_.supervisor) WARDEN_RETURN_IF_ERROR(FindEtcdOf(MemberOf(etcd_)));
    credentials_ = request.credentials.value_or(Credentials());
    machine::InstalledEtcd target = etcd_;
    target.runner = machine::Runner::kService;  // a known member counts even as a bare process
    // A client certificate identifies a user only over TLS, so prefer the advertised URLs.
    if (!credentials_.certificate.empty() && !target.client_urls.empty()) {
      target.listen_client_urls.clear();
    }
    for (const auto& each : machine::FindClientAccess(files_, {target}, HostName())) {
      if (each.source == etcd_.source)
        local_access_ = {.endpoints = {each.endpoint}, .tls = each.tls};
    }
    WARDEN_ASSIGN_OR_RETURN(credential_files_, credentials_.Apply(local_access_));
    credentials_.has_certificate = !local_access_.tls.cert_file.empty();
    inspector_ = std::make_unique<HostInspector>(etcd_, paths_.failed_start, env_);
    HostFacts facts = inspector_->Inspect(request.member, local_access_);
    is_running_ = facts.is_running;
    is_intact_ = facts.data.state == DataState::kIntact;
    data_cluster_id_ = facts.data.history.cluster_id.value_or(0);
    WARDEN_RETURN_IF_ERROR(EmptyNode().AddFacts(facts));
    WARDEN_ASSIGN_OR_RETURN(facts.journal, IfPresent(LoadRecord<Journal>(files_, JournalFile())));
    journal_ = facts.journal.value_or(Journal());
    const auto awaited = LoadRecord<AwaitedMembers>(files_, AwaitedFile());
    if (awaited.ok() && env_.clock.Now() - awaited->since < kAwaitedAgeMax) {
      facts.awaited = awaited->members;
    }
    if (!IfPresent(awaited).ok()) facts.unchecked.push_back(awaited.error());
    return WriteRecord(facts);
  }

  // Waits for the lock, because its holder may be an agent that has not yet noticed that its
  // connection is lost.
  Status TakeLock(const Files::Path& path) {
    WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(path.parent_path()));
    const SteadyTime end = env_.clock.Steady() + remote::kSilenceMax + Seconds(10);
    for (int tries = 0;; ++tries) {
      auto lock = files_.Lock(path);
      if (lock.ok()) {
        lock_ = *std::move(lock);
        return {};
      }
      if (lock.error().code() != Code::kFailedPrecondition) return lock.error();
      if (tries == 0)
        progress_.Note("another recovery is running on this host; waiting for it to finish");
      if (env_.clock.Steady() >= end || stop_.stop_requested()) {
        return {Code::kAlreadyExists, "another recovery is running on this host",
                "run the command again when it has finished"};
      }
      Pause(Milliseconds(200), stop_);
    }
  }

  etcd::ClusterOptions AccessTo(const Members& members) const {
    etcd::ClusterOptions access = local_access_;
    std::vector<config::Endpoint> endpoints;
    for (const Member& member : members) {
      if (member.client_urls.empty()) continue;
      const auto endpoint = config::ParseEndpoint(ClientUrlOf(member));
      if (endpoint.ok()) endpoints.push_back(*endpoint);
    }
    // A single member may advertise an address that, in a helper, points to the helper itself.
    if (etcd_.supervisor && members.size() == 1 && SharePeerUrl(members.front(), MemberOf(etcd_))) {
      return access;
    }
    if (!endpoints.empty()) access.endpoints = std::move(endpoints);
    return access;
  }

  Status Remove(const Member& own, const etcd::ClusterOptions& access) {
    const auto cluster = etcd::MakeCluster(access, env_.clock);
    const auto calls = etcd::MakeUpkeep(access, env_.clock);
    const upkeep::MemberContext context{
        .env = env_, .cluster = *cluster, .upkeep = *calls, .timeout = timeout_};
    WARDEN_ASSIGN_OR_RETURN(const upkeep::Look look, upkeep::Membership(context).LookNow());
    const etcd::Member* listed = look.FindAt(own.peer_urls);
    if (listed == nullptr) return {};
    // A member that started empty may catch up once the quorum is back. The plan replaces it
    // anyway, so skip the fault tolerance check. The quorum check still applies.
    const upkeep::MemberChange change{.member = FormatId(listed->id),
                                      .ignored = {std::string(upkeep::kToleranceCheck)}};
    WARDEN_ASSIGN_OR_RETURN(const upkeep::ChangePlan plan, upkeep::PlanChange(change, look));
    const auto lock = upkeep::MakeMemberLock(access, env_.clock);
    return upkeep::ExecuteChange(change, plan, context, *lock, progress_).status();
  }

  Result<Json> Replace(const AgentRequest& request, const etcd::ClusterOptions& access) {
    const bool is_preview = request.step == Step::kPreviewReplace;
    upkeep::ReplaceCommand command{.request = {.member = request.member.name},
                                   .options = {.is_preview = is_preview,
                                               .replaces_good_data = request.replaces_good_data,
                                               .timeout = timeout_,
                                               .ignored = request.ignored},
                                   .cluster = access,
                                   .has_predecessors_data = request.replaces_other_cluster,
                                   .is_previewed = request.is_previewed};
    if (etcd_.supervisor) {
      WARDEN_RETURN_IF_ERROR(CheckWriteAccess());
      command.etcd = etcd_;
      command.options.snapshot_dir = paths_.snapshots;
      if (!is_preview) WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(paths_.snapshots));
    }
    WARDEN_ASSIGN_OR_RETURN(const auto outcome, upkeep::RunReplacement(std::move(command), env_));
    return WriteRecord(outcome.verdict);
  }

  Status CheckWriteAccess() const {
    // A container's helper runs as etcd's user but has more access, so a test write is not enough.
    if (etcd_.supervisor && IsUnwritableBy(etcd_.data_dir, EffectiveUser())) {
      return Refusal("etcd cannot write to " + etcd_.data_dir.string(),
                     fmt::format("change its owner to user {}", EffectiveUser()));
    }
    const Status writable = CheckWritable(paths_.state);
    if (writable.ok()) return {};
    return writable.WithRemedy(fmt::format("make it writable for user {}", EffectiveUser()));
  }

  Status CheckRoomForSnapshot(const Journal& journal) {
    WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, restore::ParsePlan(journal.plan));
    WARDEN_RETURN_IF_ERROR(files_.RemoveTree(WorkDirectory()));
    return machine::CheckRoom(files_, WorkDirectory(), plan.snapshot.size_bytes).status();
  }

  Result<Json> ReceiveAndTryBinary() {
    WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                            TemporaryDirectory::Create(files_, ScratchDirectory()));
    WARDEN_RETURN_IF_ERROR(link_.ReceiveFile(files_, scratch->path() / "etcd"));
    return WriteRecord(TryBinary(etcd_, scratch->path() / "etcd", env_));
  }

  SalvageResult Replay(bool has_base) {
    const Status cleared = has_base ? Status() : Clear(paths_.scratch);
    return cleared.ok() ? Salvage().Replay(is_intact_, has_base)
                        : SalvageResult{.failure = cleared};
  }

  Result<Json> SalvagePages() {
    WARDEN_RETURN_IF_ERROR(Clear(paths_.scratch));
    WARDEN_ASSIGN_OR_RETURN(
        const salvage::PartialReport report,
        salvage::RebuildPartial(datadir::DatabaseIn(etcd_.data_dir), WalDirectoryOf(etcd_),
                                Salvage().output(), env_));
    return WriteRecord(report);
  }

  Status SendDatabase() {
    WARDEN_RETURN_IF_ERROR(Clear(paths_.scratch));
    const Files::Path snapshot = Salvage().output();
    WARDEN_RETURN_IF_ERROR(
        CopyAsSnapshot(datadir::DatabaseIn(etcd_.data_dir), snapshot, false, env_));
    return SendFile(snapshot);
  }

  Status SendFile(const Files::Path& path) {
    WARDEN_ASSIGN_OR_RETURN(const auto file, files_.Open(path));
    return link_.SendFile(*file);
  }

  Status Save(const etcd::ClusterOptions& access, const Files::Path& path) {
    const auto cluster = etcd::MakeCluster(access, env_.clock);
    return backup::SaveSnapshot({.path = path}, {.env = env_, .cluster = *cluster},
                                env_.After(timeout_))
        .status;
  }

  Result<Json> SaveCluster(const etcd::ClusterOptions& access) {
    WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(paths_.snapshots));
    const Files::Path path = paths_.snapshots / (backup::MakeId(env_.clock.Now(), 0) + ".db");
    WARDEN_RETURN_IF_ERROR(Save(access, path));
    return Json{{"path", path.string()}};
  }

  Status Record(Journal journal) {
    journal.was_running = journal.id == journal_.id ? journal_.was_running : is_running_;
    WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(paths_.state));
    WARDEN_RETURN_IF_ERROR(SaveRecord(files_, JournalFile(), journal));
    journal_ = std::move(journal);
    return {};
  }

  Status Clear(const Files::Path& directory) {
    WARDEN_RETURN_IF_ERROR(files_.RemoveTree(directory));
    return files_.MakeDirectories(directory);
  }

  // Another host may already be in the next stage, so a prepared restore keeps its snapshot.
  void RemoveWorkFiles() {
    const bool may_continue =
        journal_.is_unfinished() || (!journal_.id.empty() && journal_.stage == Stage::kPrepared);
    if (lock_ == nullptr) return;
    if (!may_continue) files_.RemoveTree(WorkDirectory()).IgnoreError("the next run clears it");
    if (paths_.scratch != WorkDirectory())
      files_.RemoveTree(paths_.scratch).IgnoreError("likewise");
  }

  remote::Link& link_;
  const std::stop_token stop_;
  MemberProgress progress_;
  PosixFiles files_{PosixFiles::NewFiles::kOfCaller};
  const Env env_{.files = files_, .progress = progress_, .stop = stop_};
  Milliseconds timeout_{};
  machine::InstalledEtcd etcd_;
  std::string saved_manifest_;  // used instead of etcd.yaml on an empty node
  etcd::ClusterOptions local_access_;
  Credentials credentials_;
  std::unique_ptr<HostInspector> inspector_;
  std::vector<std::unique_ptr<MemoryFile>> credential_files_;
  AgentPaths paths_;
  std::unique_ptr<FileLock> lock_;
  Journal journal_;
  std::uint64_t data_cluster_id_ = 0;
  bool is_running_ = false;
  bool is_intact_ = false;
};

}  // namespace

Status ServeAgent(const std::string& version, const std::stop_token& stop) {
  Channel channel = Channel::OfStandardStreams();
  remote::Link link(channel, remote::kSilenceMax);
  std::stop_source steps;
  const std::stop_callback on_signal(stop, [&] { steps.request_stop(); });
  const std::stop_callback on_interrupt(link.interrupt(), [&] { steps.request_stop(); });
  // A step that waits does not read from the link.
  const std::jthread listener([&](const std::stop_token& end) {
    for (; !end.stop_requested(); Pause(remote::kInterruptPoll, end)) link.Poll();
  });
  Agent agent(link, steps.get_token());
  return ServeLink(link, version, stop, [&](const ParsedJson& head) -> Result<Json> {
    WARDEN_ASSIGN_OR_RETURN(const AgentRequest request, ReadRecord<AgentRequest>(head));
    return agent.Run(request);
  });
}

}  // namespace warden::recover
