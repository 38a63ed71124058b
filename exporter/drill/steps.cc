#include "exporter/drill/steps.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/manifest.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/process.h"
#include "exporter/base/result.h"
#include "exporter/base/text.h"
#include "exporter/datadir/verify_directory.h"
#include "exporter/drill/expected.h"
#include "exporter/mvcc/hashes.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/backup_index.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/resolve.h"
#include "exporter/snapshot/stored_file.h"
#include "exporter/snapshot/verify.h"

namespace warden::drill {
namespace {

constexpr std::string_view kMemberName = "drill";
// Of a cluster of one nobody dials the peer URL; etcd listens elsewhere.
constexpr std::string_view kPeerUrl = "http://127.0.0.1:2380";
constexpr std::size_t kProbeOutputBytes = 16UL * 1024;

// The lowest version that can run on it.
Result<datadir::Target> MinimumOf(const mvcc::Contents& contents,
                                  const std::string& binary_version) {
  datadir::Target minimum = datadir::Target::k34;
  std::vector<std::string> versions = {contents.storage_version, contents.cluster_version};
  if (contents.cluster_version.empty()) versions.push_back(binary_version);
  for (const std::string& version : versions) {
    if (version.empty()) continue;
    WARDEN_ASSIGN_OR_RETURN(const datadir::Target target, datadir::ParseTarget(version));
    minimum = std::max(minimum, target);
  }
  return minimum;
}

// A manifest from a destination can name any size. Sums of a few bounded sizes do not overflow.
std::uint64_t Bounded(std::uint64_t snapshot_bytes) {
  constexpr std::uint64_t kSnapshotBytesMax = std::uint64_t{1} << 50;
  return std::min(snapshot_bytes, kSnapshotBytesMax);
}

// For a backup that has no local file. "latest" is the newest copy at any destination.
Result<ChosenBackup> ChooseFromCatalog(const DrillRequest& request, const std::string& id,
                                       const Env& env) {
  const recovery_point::BackupIndex catalog(request.backup, env.files);
  const Result<backup::Manifest> found = catalog.Find(id, env);
  if (!found.ok()) return found.error();
  const recovery_point::Destinations destinations = catalog.DestinationsFor(found->id);
  if (destinations.empty() || found->local.form != backup::LocalForm::kOffloaded) {
    return Status(Code::kNotFound, "no destination has backup " + found->id);
  }
  WARDEN_ASSIGN_OR_RETURN(const auto copies,
                          FindCopies(env.files, request.backup, destinations.front()->name));
  WARDEN_ASSIGN_OR_RETURN(ChosenBackup chosen, ChooseNamedCopy(copies, found->id, env.clock.Now()));
  if (CanOpen(chosen.backup, request.drill)) return chosen;
  return Status(Code::kInvalidArgument,
                "backup " + found->id + " is stored only off-site, and the copy is encrypted",
                "add --key-file with recovery.key or another private key for it");
}

}  // namespace

std::span<const DrillSteps::Step> DrillSteps::All() {
  static constexpr std::array<Step, 15> kSteps = {{
      {"choose", &DrillSteps::Choose},
      {"space", &DrillSteps::FindSpace},
      {"fetch", &DrillSteps::Fetch, Load::kSource, true},
      {"verify", &DrillSteps::Verify, Load::kDisk, true},
      {"memory", &DrillSteps::FindMemory, Load::kSource},
      {"archive", &DrillSteps::GoForward, Load::kSource},
      {"write", &DrillSteps::Write, Load::kDisk},
      {"verify-directory", &DrillSteps::VerifyWritten, Load::kDisk},
      {"start", &DrillSteps::Start, Load::kEtcd},
      // What differs from here on is etcd's doing, or the scratch disk's: the file was proven.
      {"hash", &DrillSteps::CompareHash, Load::kEtcd},
      {"keys", &DrillSteps::CompareCounts},
      {"samples", &DrillSteps::CompareSamples},
      {"probe", &DrillSteps::Probe},
      {"stop", &DrillSteps::Stop},
      {"remove", &DrillSteps::Remove},
  }};
  return kSteps;
}

// The turn is kept from one step to the next, so that no wait counts as restore time.
Result<DrillSteps::Found> DrillSteps::Run(const Step& step) {
  const std::uint64_t bytes = backup_.size_bytes;
  if (step.load == Load::kLight || (step.load == Load::kSource && !chosen_.destination.empty())) {
    turn_.reset();
  } else if (!turn_) {
    turn_.emplace(context_.env.files, disk::HeavyJob{scratch_->path(), bytes}, deadline_);
  }
  const auto run = [&] { return (this->*step.run)(); };
  Result<Found> found =
      step.load == Load::kSource || step.load == Load::kDisk ? disk::RunBulk(bytes, run) : run();
  if (!found.ok() && memory_guard_) WARDEN_RETURN_IF_ERROR(memory_guard_->Check());
  return found;
}

Result<DrillSteps::Found> DrillSteps::Choose() {
  WARDEN_ASSIGN_OR_RETURN(chosen_, ChooseBackup());
  WARDEN_ASSIGN_OR_RETURN(
      backup_, backup::LoadManifest(context_.env.files, ManifestDirectory(), chosen_.backup));
  receipt_.backup_id = backup_.id;
  receipt_.destination = chosen_.destination;
  receipt_.choice = chosen_.choice;
  receipt_.turn = chosen_.turn;
  if (!backup_.quarantined.empty()) {
    receipt_.notes.push_back("the backup is quarantined: " + backup_.quarantined);
  }
  if (chosen_.choice == DrillChoice::kNewest) NoteNewer();
  WARDEN_RETURN_IF_ERROR(CheckManifest());
  return Found(backup_.id + ", " + receipt_.Source());
}

// Notes which newer backups the drill cannot test.
void DrillSteps::NoteNewer() {
  const auto listing = backup::ReadSummary(context_.env.files, request_.backup.directory);
  if (!listing.ok()) {
    receipt_.notes.push_back("newer backups could not be checked: " + listing.error().message());
    return;
  }
  for (const backup::Unusable& each : (*listing)->UnusableAfter(chosen_.backup)) {
    receipt_.notes.push_back("backup " + each.id + " is newer, but " + each.fault);
  }
}

Files::Path DrillSteps::ManifestDirectory() const {
  const Files::Path& catalogue = request_.backup.directory;
  if (chosen_.destination.empty()) return catalogue;
  return offsite::DestinationStore(context_.env.files, catalogue, chosen_.destination).directory();
}

// Refuses a forged manifest. A backup without proof is drilled, and the receipt says so.
Status DrillSteps::CheckManifest() {
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys,
                          DigestKeys::Read(request_.backup.manifest_key_file));
  const Files::Path directory = ManifestDirectory();
  WARDEN_ASSIGN_OR_RETURN(const backup::ManifestProof proof,
                          backup::ProveStored(context_.env.files, directory, backup_.id, keys));
  if (proof == backup::ManifestProof::kForged) return backup::ForgedManifest(backup_.id);
  if (proof == backup::ManifestProof::kUnsigned) {
    receipt_.notes.push_back("the manifest is unsigned, so the backup cannot be authenticated");
  }
  return {};
}

Result<ChosenBackup> DrillSteps::ChooseBackup() {
  if (request_.backup_id.empty()) return ChooseByRota();
  const std::string id = recovery_point::BackupOn(request_.timeline, request_.backup_id);
  if (request_.destination.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr summary,
                            backup::SummaryCache::Of(context_.env.files, request_.backup.directory)
                                ->Read(backup::Freshness::kNames));
    Result<ChosenBackup> local =
        ChooseNamed(summary->Select(recovery_point::CountsAsLocal), id, context_.env.clock.Now());
    if (local.status().code() != Code::kNotFound) return local;
    Result<ChosenBackup> copy = ChooseFromCatalog(request_, id, context_.env);
    return copy.status().code() == Code::kNotFound ? local : copy;
  }
  WARDEN_ASSIGN_OR_RETURN(const DestinationCopies copies,
                          FindCopies(context_.env.files, request_.backup, request_.destination));
  return ChooseNamedCopy(copies, id, context_.env.clock.Now());
}

Result<ChosenBackup> DrillSteps::ChooseByRota() {
  WARDEN_ASSIGN_OR_RETURN(const DrillSources sources,
                          FindSources(context_.env.files, request_.backup, request_.drill));
  WARDEN_ASSIGN_OR_RETURN(const KeptReceipts kept, store_.Load(context_.env.log));
  if (!kept.unread.ok()) {
    receipt_.notes.push_back(
        "some drill reports cannot be read and were ignored when choosing the backup: " +
        kept.unread.message());
  }
  return ChooseForSchedule(sources.backups, kept.receipts, sources.destinations,
                           context_.env.clock.Now());
}

Result<DrillSteps::Found> DrillSteps::FindSpace() {
  const Files::Path scratch = ScratchDirectory(request_.backup, request_.drill);
  RemoveLeftOvers(context_.env.files, scratch, context_.env.log, deadline_.stop);
  WARDEN_ASSIGN_OR_RETURN(DrillScratch made,
                          DrillScratch::Make(context_.env.files, scratch, receipt_.id));
  scratch_.emplace(std::move(made));
  WARDEN_RETURN_IF_ERROR(ReserveSpace(BytesNeeded()));
  return Found(FormatBytes(BytesNeeded()) + " are reserved");
}

std::uint64_t DrillSteps::BytesNeeded() const {
  const std::uint64_t opened = Bounded(backup_.size_bytes);
  const std::uint64_t needed = EtcdDiskBytes(opened);
  if (chosen_.destination.empty()) return needed;
  const std::uint64_t packed = backup_.stored ? backup_.stored->size_bytes : 0;
  return needed + Bounded(packed) + opened;
}

Status DrillSteps::ReserveSpace(std::uint64_t bytes) {
  Files& files = context_.env.files;
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t here, files.Device(scratch_->path()));
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t there, files.Device(request_.backup.directory));
  disk::Request request{disk::Purpose::kOptional, bytes, {request_.backup.disk.min_free}};
  // `min_free` and the next snapshot concern the backup disk. Any other gets the default floor.
  if (here != there) request = {disk::Purpose::kUpkeep, bytes};
  request.budget.database_bytes = Bounded(backup_.size_bytes);
  space_.reset();
  WARDEN_ASSIGN_OR_RETURN(space_, disk::Reservation::Make(files, scratch_->path(), request));
  return {};
}

Result<DrillSteps::Found> DrillSteps::Fetch() {
  if (chosen_.destination.empty()) {
    path_ = request_.backup.directory / backup_.file;
    if (backup_.local.form != backup::LocalForm::kCompressed) return Found();
    // Like a restore, the drill unpacks the backup only if there is room, and is slower otherwise.
    const bool has_room = ReserveSpace(BytesNeeded() + Bounded(backup_.size_bytes)).ok();
    if (!has_room) {
      WARDEN_RETURN_IF_ERROR(ReserveSpace(BytesNeeded()));
      return Found();
    }
    WARDEN_RETURN_IF_ERROR(offsite::Pack(context_.env.files, path_, backup_.sha256,
                                         scratch_->backup(), {.compress = false}, deadline_)
                               .status());
    path_ = scratch_->backup();
    return Found("unpacked " + FormatBytes(backup_.size_bytes));
  }
  path_ = scratch_->backup();
  const SteadyTime began = context_.env.clock.Steady();
  WARDEN_RETURN_IF_ERROR(
      offsite::DownloadCopy(context_.env.files, backup_,
                            *recovery_point::FindDestination(request_.backup, chosen_.destination),
                            {request_.drill.age_identity_file}, path_, deadline_));
  receipt_.fetch_duration = Since(began);
  return Found(FormatBytes(backup_.stored->size_bytes) + " from " + chosen_.destination);
}

Result<DrillSteps::Found> DrillSteps::Verify() {
  WARDEN_ASSIGN_OR_RETURN(const snapshot::Verification verified, VerifyAndOpen());
  if (verified.sha256 != backup_.sha256) {
    return Status(Code::kDataLoss, "the SHA-256 of the snapshot differs from the manifest");
  }
  if (backup_.revision && *backup_.revision != *receipt_.revision) {
    return Status(Code::kDataLoss,
                  "the revision of the snapshot is " + std::to_string(*receipt_.revision) +
                      ", but the manifest has " + std::to_string(*backup_.revision));
  }
  const snapshot::MembersEvidence members =
      snapshot::SettleMembers(backup_.origin(), inspection_->contents);
  if (!members.doubt.empty()) {
    receipt_.notes.push_back(
        "a restore of this backup needs --initial-cluster, because its member list may be wrong: " +
        members.doubt);
  }
  if (contents().auth_enabled) {
    receipt_.notes.push_back(
        "authentication is on in this backup; the drill turns it off in its own data directory");
  }
  return Found("level 2, revision " + std::to_string(*receipt_.revision) + ", " +
               Count(inspection_->census.live_keys(), "key") +
               "; members: " + snapshot::DescribeMembers(contents().members));
}

Result<snapshot::Verification> DrillSteps::VerifyAndOpen() {
  WARDEN_ASSIGN_OR_RETURN(
      snapshot::Verification verified,
      snapshot::VerifyFile(context_.env.files, path_, {.threads = 1, .stop = deadline_.stop}));
  if (!verified.ok()) return Status(Code::kDataLoss, verified.FirstFinding());
  inspection_ = verified.inspection;
  receipt_.revision = inspection_->revision();
  database_bytes_ = verified.database_bytes;
  keys_.reset();
  WARDEN_ASSIGN_OR_RETURN(file_, snapshot::OpenStoredFile(context_.env.files, path_));
  WARDEN_ASSIGN_OR_RETURN(mvcc::KeySpace keys, mvcc::KeySpace::Open(*file_, database_bytes_));
  keys_.emplace(std::move(keys));
  return verified;
}

// That there is none is told by the step that needs it.
Status DrillSteps::ChooseProgram() {
  WARDEN_ASSIGN_OR_RETURN(const datadir::Target minimum,
                          MinimumOf(contents(), backup_.etcd_version));
  options_.database.target = minimum;
  if (const std::optional<EtcdProgram>& etcd = request_.new_etcd) {
    program_ = *etcd;
    receipt_.etcd_version = etcd->version;
    const Result<datadir::Target> target = datadir::ParseTarget(etcd->version);
    if (!target.ok() || *target >= minimum) return {};
    return {Code::kFailedPrecondition,
            "the latest backup needs etcd " + std::string(datadir::TargetName(minimum)),
            {"once the downgrade is enabled, run ", {"backup take"}}};
  }
  program_ = ChooseEtcd(FindEtcdPrograms(request_.drill.etcd, deadline_, minimum), minimum);
  if (!program_.ok()) return {};
  options_.database.target = program_->target;
  receipt_.etcd_version = program_->version;
  receipt_.etcd_program = program_->path.string();
  return {};
}

// Follows the verification, so that a drill that cannot start etcd still finds a damaged backup.
Result<DrillSteps::Found> DrillSteps::FindMemory() {
  const std::optional<SpareMemory> spare = ReadSpareMemory(context_.system_root);
  if (!spare) return Found();
  const std::uint64_t needed = EstimateDrillMemory(inspection_->census);
  // Saving memory would otherwise inflate the measured restore time for no reason.
  is_memory_tight_ = spare->bytes < 4 * needed;
  if (spare->bytes >= needed) return Found();
  WARDEN_RETURN_IF_ERROR(ChooseProgram());
  if (!program_.ok()) return Found();  // no etcd will run
  return LackOfMemory(
      fmt::format("the backup is intact, but starting etcd with its {} needs about {} of memory, "
                  "and only {} is available",
                  Count(inspection_->census.live_keys(), "key"), FormatBytes(needed),
                  FormatBytes(spare->bytes)),
      *spare);
}

Result<DrillSteps::Found> DrillSteps::Write() {
  WARDEN_RETURN_IF_ERROR(ChooseProgram());
  began_to_restore_ = context_.env.clock.Steady();
  options_.path = scratch_->data();
  options_.name = kMemberName;
  options_.database.disable_auth = contents().auth_enabled;
  WARDEN_ASSIGN_OR_RETURN(options_.cluster,
                          datadir::ParseInitialCluster(options_.name + "=" + std::string(kPeerUrl),
                                                       "drill-" + receipt_.id));
  const datadir::DirectoryOutcome written = datadir::WriteDataDirectory(
      context_.env.files, Snapshot(), options_, deadline_.stop, nullptr);
  WARDEN_RETURN_IF_ERROR(written.status);
  return Found("a database of " + FormatBytes(written.database.size_bytes) + " for etcd " +
               std::string(datadir::TargetName(options_.database.target)));
}

Result<DrillSteps::Found> DrillSteps::VerifyWritten() {
  WARDEN_ASSIGN_OR_RETURN(const datadir::DirectoryVerification verified,
                          datadir::VerifyDirectory(context_.env.files, Snapshot(), options_,
                                                   {.threads = 1, .stop = deadline_.stop}));
  if (!verified.ok()) return Status(Code::kInternal, FirstProblem(verified.checks));
  return Found(Count(verified.checks.size(), "check"));
}

Result<DrillSteps::Found> DrillSteps::Start() {
  if (!program_.ok()) {
    receipt_.offline = true;
    if (!request_.drill.etcd.empty()) return program_.error();
    receipt_.notes.push_back("the files are verified, but no etcd was started on them: " +
                             program_.error().message() + "; " + AdviseOnMissingEtcd());
    return Found();
  }
  memory_guard_.emplace(context_.system_root, deadline_.stop);
  etcd_started_ = context_.env.clock.Steady();
  WARDEN_ASSIGN_OR_RETURN(
      etcd_, context_.start({.program = *program_,
                             .data_directory = options_.path,
                             .working_directory = scratch_->path(),
                             .name = options_.name,
                             .peer_url = std::string(kPeerUrl),
                             .database_bytes = std::max(backup_.size_bytes, database_bytes_),
                             .saves_memory = is_memory_tight_,
                             .is_offline = request_.new_etcd.has_value()},
                            {deadline_.at, memory_guard_->token()}));
  WARDEN_RETURN_IF_ERROR(etcd_->WaitUntilReady(deadline_));
  receipt_.restore_duration = Since(began_to_restore_);
  return Found("etcd " + program_->version + " responded " +
               FormatTook(*receipt_.restore_duration) + " after the restore began");
}

Result<DrillSteps::Found> DrillSteps::CompareHash() {
  if (!etcd_) return Found();
  const std::int64_t revision = *receipt_.revision;
  const auto not_compared = [this](const Status& reason) {
    receipt_.hash_compared = false;
    receipt_.hash_not_compared_reason = reason.message();
    return Found("not compared: " + reason.message());
  };
  const Result<etcd::KvHash> answer = etcd_->HashKv(revision, deadline_);
  // Compacted, and a lease has ended since.
  if (answer.status().code() == Code::kOutOfRange) return not_compared(answer.error());
  if (!answer.ok()) return answer.error();
  const Result<std::uint32_t> own =
      mvcc::HashKv(*keys_, revision, answer->compact_revision, deadline_.stop);
  receipt_.hash = answer->hash;
  // With some compactions no file can tell what a member has left.
  if (own.status().code() == Code::kFailedPrecondition) return not_compared(own.error());
  if (!own.ok()) return own.error();
  receipt_.hash_compared = true;
  if (*own != answer->hash) {
    return Status(Code::kDataLoss, "the hash of etcd at revision " + std::to_string(revision) +
                                       " is " + std::to_string(answer->hash) +
                                       ", but the hash of the backup is " + std::to_string(*own));
  }
  return Found(std::to_string(answer->hash) + " at revision " + std::to_string(revision));
}

Result<DrillSteps::Found> DrillSteps::CompareCounts() {
  if (!etcd_) return Found();
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t keys,
                          etcd_->CountKeys(*receipt_.revision, deadline_));
  receipt_.keys = keys;
  if (keys != inspection_->census.live_keys()) {
    return Status(Code::kDataLoss, "etcd has " + Count(keys, "key") + ", but the backup has " +
                                       std::to_string(inspection_->census.live_keys()));
  }
  WARDEN_ASSIGN_OR_RETURN(const std::vector<Seconds> lives, LeaseLives(*keys_, deadline_.stop));
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t leases, etcd_->CountLeases(deadline_));
  receipt_.leases = leases;
  WARDEN_RETURN_IF_ERROR(CheckLeases(lives, leases, Since(etcd_started_)));
  return Found(Count(keys, "key") + ", " + Count(leases, "lease"));
}

Result<DrillSteps::Found> DrillSteps::CompareSamples() {
  if (!etcd_) return Found();
  WARDEN_ASSIGN_OR_RETURN(const std::vector<etcd::KeyEntry> samples,
                          SampleKeys(*keys_, *receipt_.revision, deadline_.stop));
  std::vector<std::string> names;
  for (const etcd::KeyEntry& sample : samples) names.push_back(sample.key);
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::optional<etcd::KeyEntry>> found,
                          etcd_->ReadKeys(names, *receipt_.revision, deadline_));
  WARDEN_RETURN_IF_ERROR(CheckSamples(samples, found));
  receipt_.samples = samples.size();
  return Found(Count(samples.size(), "key") + ", byte by byte");
}

Result<DrillSteps::Found> DrillSteps::Probe() {
  if (!etcd_ || request_.drill.probe.empty()) return Found();
  Command command;
  command.argv = request_.drill.probe;
  const std::string endpoint = etcd_->endpoint().url;
  command.environment = {"ETCDCTL_API=3",
                         "ETCDCTL_ENDPOINTS=" + endpoint,
                         "WARDEN_DRILL_ENDPOINT=" + endpoint,
                         "WARDEN_DRILL_BACKUP=" + backup_.id,
                         "WARDEN_DRILL_CLUSTER=" + request_.cluster,
                         "WARDEN_DRILL_REVISION=" + std::to_string(*receipt_.revision)};
  command.sink = KeepBeginning(probe_output_, kProbeOutputBytes);
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, RunProgram(command, deadline_));
  probe_output_ += ended.errors;
  if (!ended.succeeded()) {
    // The status page shows the error to everybody, and the probe can print what etcd holds.
    Ended quiet = ended;
    quiet.errors.clear();
    return quiet.ToStatus().AndRemedy(
        fmt::format("the output is in drills/{}.log of the backup directory", receipt_.id));
  }
  return Found(ToSingleLine(request_.drill.probe.front()) + " succeeded");
}

Result<DrillSteps::Found> DrillSteps::Stop() {
  if (!etcd_) return Found();
  etcd_->Stop();
  memory_guard_.reset();
  return Found("etcd stopped");
}

Result<DrillSteps::Found> DrillSteps::Remove() {
  const std::string path = scratch_->path().string();
  WARDEN_RETURN_IF_ERROR(CleanUp());
  return Found(path);
}

std::string DrillSteps::Evidence() const {
  std::string evidence;
  if (etcd_) evidence += "etcd " + receipt_.etcd_version + " said:\n" + etcd_->Log() + "\n";
  if (!probe_output_.empty()) evidence += "the probe said:\n" + probe_output_ + "\n";
  return evidence;
}

Status DrillSteps::CleanUp() {
  if (etcd_) etcd_->Stop();
  keys_.reset();
  file_.reset();
  return scratch_ ? scratch_->Remove() : Status();
}

}  // namespace warden::drill
