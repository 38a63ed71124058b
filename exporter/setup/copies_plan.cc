#include "exporter/setup/copies_plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <system_error>

#include "exporter/base/key_source.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/share.h"
#include "exporter/offsite/url.h"
#include "exporter/recovery_point/resolve.h"
#include "exporter/setup/destination.h"
#include "exporter/setup/key_file.h"
#include "exporter/setup/rclone_settings.h"

namespace warden::setup {
namespace {

using Path = Files::Path;

// A whole trust store would make the key file too large for a password manager.
constexpr std::size_t kEmbeddedCaBytesMax = std::size_t{16} << 10;
// A running cluster renews its archive every few minutes even if it is idle. Backups are hourly.
constexpr std::chrono::minutes kArchiveSilenceMax{10};
constexpr std::chrono::minutes kBackupSilenceMax{70};

// The service's sandbox hides these directories.
bool IsHiddenFromService(const Path& path) {
  return std::ranges::any_of(std::array{"/home", "/root", "/tmp", "/var/tmp", "/run/user"},
                             [&](const char* top) { return datadir::IsWithin(path, top); });
}

bool IsRemote(const std::string& destination) {
  return destination.find(':') < destination.find('/');
}

// The copies get a directory of their own, unless the given directory has copies already.
Result<Path> DirectoryOfCopies(Files& files, const InitOptions& options) {
  const Path given = options.destination;
  WARDEN_ASSIGN_OR_RETURN(const bool has_meta, Exists(files, given / offsite::kMetaName));
  WARDEN_ASSIGN_OR_RETURN(const bool has_archive, Exists(files, given / backup::kArchiveName));
  const bool has_copies = has_meta || (!options.key_file.empty() && has_archive);
  return datadir::Shortest(has_copies ? given : given / options.cluster.name);
}

Result<std::string> PlanDirectory(Files& files, const InitOptions& options, Installation& plan) {
  const std::string& given = options.destination;
  WARDEN_RETURN_IF_ERROR(offsite::PingShare(given));
  const Result<DirectoryEntry> found = files.Stat(given + "/");  // follows a link
  if (!given.starts_with('/') || !found.ok() || !found->is_directory) {
    return Status(Code::kInvalidArgument,
                  "--destination " + given +
                      (given.starts_with('/') && !found.ok()
                           ? ": the directory does not exist"
                           : ": this is not the absolute path of a directory"),
                  "give an existing directory, an rclone remote such as s3:bucket/etcd, or none");
  }
  WARDEN_ASSIGN_OR_RETURN(const Path directory, DirectoryOfCopies(files, options));
  if (plan.has_service && IsHiddenFromService(directory)) {
    return Status(
        Code::kInvalidArgument,
        "--destination " + given + ": the service cannot access home or temporary directories",
        "choose another directory");
  }
  plan.data_directories.push_back(directory);
  return directory.string();
}

// Reuses the keys of a failed `init`, so that the files from that run stay valid.
Result<KeyFile> FindKeys(Files& files, const InitOptions& options, const Path& directory) {
  if (!options.key_file.empty()) return KeyFile::Read(options.key_file);
  for (const char* name : {kKeyFileName, kManifestKeyName}) {
    WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, directory / name));
    if (exists) return KeyFile::Read(directory / name);
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string key, MakeRandomKey());
  return KeyFile{.manifest_keys = {key}};
}

Status CheckKeyFileDecrypts(const InitOptions& options,
                            const std::vector<std::string>& recipients) {
  const Deadline deadline{.at = SystemClock().Steady() + Seconds(60), .stop = {}};
  WARDEN_ASSIGN_OR_RETURN(const bool decrypts,
                          offsite::CanOpen(options.key_file, recipients, deadline));
  if (decrypts) return {};
  return {
      Code::kInvalidArgument,
      options.key_file.string() + " cannot decrypt the copies, which are encrypted for " +
          Join(recipients, " or "),
      "add that private key to the file, or specify the key for new copies with --age-recipient"};
}

Status ChooseRecipients(const InitOptions& options, bool has_file, KeyFile& keys,
                        BackupChoices& choices) {
  choices.age_recipients = options.age_recipients;
  if (choices.age_recipients.empty() && options.saved)
    choices.age_recipients = options.saved->age_recipients;
  if (options.encrypts && keys.age_identity.empty()) {
    if (has_file) {
      return {Code::kInvalidArgument, "--encrypt: the existing key file has no private key",
              "generate one with age-keygen, add it to this file, and run the command again"};
    }
    WARDEN_ASSIGN_OR_RETURN(keys.age_identity, MakeAgeIdentity());
  }
  if (keys.age_identity.empty()) return {};
  if (!options.encrypts && !choices.age_recipients.empty())
    return options.age_recipients.empty() ? CheckKeyFileDecrypts(options, choices.age_recipients)
                                          : Status();
  if (!keys.other_identities.empty()) {
    if (!choices.age_recipients.empty()) return {};
    return {Code::kInvalidArgument,
            "the key file has several age private keys, and one may be retired",
            "give the public key for new copies with --age-recipient"};
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string own, RecipientOf(keys.age_identity));
  if (std::ranges::count(choices.age_recipients, own) == 0) choices.age_recipients.push_back(own);
  return {};
}

bool FitsInKeyFile(const offsite::PortableStorage& storage) {
  return storage.ca_pem.size() <= kEmbeddedCaBytesMax;
}

// The recovery command sets these, to override any unrelated values in the operator's shell.
std::string FormatAwsVariables(const config::StorageSettings& storage) {
  std::string text;
  if (!storage.endpoint.empty()) text = "AWS_ENDPOINT_URL=" + ShellWord(storage.endpoint) + " ";
  if (!storage.region.empty()) text += "AWS_REGION=" + ShellWord(storage.region) + " ";
  return text;
}

std::string FormatKeyFile(const InitOptions& options, KeyFile keys, const BackupChoices& choices) {
  offsite::PortableStorage storage = options.access.storage;
  std::string variables;
  std::vector<std::string> notes;
  if (config::SchemeOf(choices.remote) == config::StorageScheme::kS3)
    variables = FormatAwsVariables(storage.settings);
  if (!FitsInKeyFile(storage)) {
    storage.ca_pem.clear();
    notes.push_back(std::string("For a private CA, set SSL_CERT_FILE to your copy of ") +
                    kStorageCaName + ".");
  }
  keys.destination = choices.remote;
  keys.SetStorage(choices.remote, storage);
  if (offsite::IsUrl(choices.remote) && !options.access.has_other_options) {
    notes.emplace_back("The command needs credentials that can read the bucket.");
  } else if (IsRemote(choices.remote)) {
    notes.push_back("The command needs the remote " + offsite::RemoteName(choices.remote) +
                    " in the rclone configuration.");
  }
  if (keys.age_identity.empty() && !choices.age_recipients.empty())
    notes.emplace_back("Add a second --key-file with your age private key, or add it below.");
  notes.emplace_back("`etcd-warden help lost-backup-host` describes the remaining steps.");
  notes.emplace_back(
      "If the control plane's files were backed up, the command also rebuilds empty kubeadm "
      "nodes.");
  notes.emplace_back("`etcd-warden help lost-control-plane` describes how to prepare them.");
  return keys.Format(options.cluster.name,
                     variables + "etcd-warden recover --destination " + ShellWord(choices.remote),
                     notes);
}

// Whether a recovery with this key file would reach the destination the way the service does.
Result<bool> IsKeyFileCurrent(const KeyFile& keys, const std::string& remote,
                              offsite::PortableStorage storage) {
  if (!keys.PointsTo(remote)) return false;
  if (!FitsInKeyFile(storage)) storage.ca_pem.clear();
  WARDEN_ASSIGN_OR_RETURN(const auto saved, keys.StorageFor(remote));
  return saved.value_or(offsite::PortableStorage()) == storage;
}

// An existing file may be the only copy of its keys, so it is never replaced.
Result<Path> FindUnusedKeyPath(Files& files, const Path& directory) {
  Path path = directory / kKeyFileName;
  for (int number = 2;; ++number) {
    WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, path));
    if (!exists) return path;
    path = directory / fmt::format("recovery-{}.key", number);
  }
}

// The destination as the planned files will describe it. The files live as long as the object.
struct PlannedDestination {
  std::unique_ptr<TemporaryDirectory> scratch;
  config::DestinationConfig config;
};

Result<PlannedDestination> OpenPlannedDestination(Files& files, const InitOptions& options,
                                                  const std::string& remote) {
  PlannedDestination planned;
  WARDEN_ASSIGN_OR_RETURN(planned.scratch, TemporaryDirectory::Create(files, ScratchDirectory()));
  planned.config.name = kDestinationName;
  planned.config.remote = remote;
  planned.config.put_only = options.is_put_only;
  if (!IsRemote(remote)) return planned;
  WARDEN_ASSIGN_OR_RETURN(planned.config.storage,
                          options.access.storage.Materialize(files, planned.scratch->path()));
  planned.config.rclone_config = planned.scratch->path() / kRcloneConfigName;
  WARDEN_RETURN_IF_ERROR(
      WriteAtomically(files, planned.config.rclone_config, options.access.rclone_config));
  return planned;
}

Result<Path> WritePlannedSigningKey(Files& files, const Installation& plan,
                                    const PlannedDestination& planned) {
  const Path key_file = planned.scratch->path() / kManifestKeyName;
  for (const NewFile& file : plan.files) {
    if (file.path.filename() != kManifestKeyName) continue;
    WARDEN_RETURN_IF_ERROR(WriteAtomically(files, key_file, file.content));
  }
  return key_file;
}

// The cluster ID does not identify an installation, because clusters that are built from the same
// template have the same ID.
Status CheckIsSameInstallation(const offsite::Destination& remote_store, const InitOptions& options,
                               bool has_key_file) {
  const std::string& remote = remote_store.config().remote;
  if (options.adopts && !remote_store.can_read() && !options.replaces) {
    return {Code::kInvalidArgument,
            "the credentials cannot read " + remote + ", so its owner is unknown",
            "add --replaces with the lost cluster's ID, as printed by `recover`"};
  }
  const std::vector<offsite::ClusterIds> clusters = remote_store.records().ListClusters();
  const offsite::Description* owner = remote_store.records().FindDescription(
      options.adopts && clusters.size() == 1 ? clusters.front()
                                             : offsite::ClusterIds{options.cluster_id.value_or(0)});
  if (owner == nullptr) return {};
  const std::string name = ToSingleLine(owner->settings.cluster_name, 64);
  if (owner->proof == backup::ManifestProof::kForged) {
    return {Code::kFailedPrecondition,
            remote + " has the backups of " + name + ", signed by another installation",
            "add --key-file with its recovery.key. Without that key, or for another cluster, "
            "choose another directory or bucket"};
  }
  if (owner->settings.is_encrypted && !has_key_file && options.age_recipients.empty()) {
    return {Code::kFailedPrecondition, remote + " has encrypted backups of " + name,
            "add --key-file with their recovery.key, so that new copies get the same key"};
  }
  if (options.adopts || name == options.cluster.name) return {};
  return {Code::kFailedPrecondition,
          remote + " has the backups of " + name + ", and not of " + options.cluster.name,
          "give each cluster its own directory or bucket. If the cluster was renamed, add --adopt"};
}

}  // namespace

Status ResolveDestination(Files& files, const std::vector<std::string>& settings,
                          InitOptions& options) {
  if (!IsRemote(options.destination)) {
    if (settings.empty()) return {};
    return {Code::kInvalidArgument, "--storage applies only to a URL or an rclone remote",
            "remove the flag"};
  }
  AccessSources sources{.remote = options.destination,
                        .variables = CurrentVariables(),
                        .rclone_config = options.rclone_config};
  for (const std::string& setting : settings) {
    const std::size_t equals = setting.find('=');
    const std::string name = setting.substr(0, equals);
    if (equals == std::string::npos || !HasOnly(name, "_-"))
      return {Code::kInvalidArgument, "--storage takes KEY=VALUE", "for example, region=eu-west-1"};
    const Status set = config::SetStorageValue(config::SchemeOf(sources.remote), name,
                                               setting.substr(equals + 1), sources.chosen);
    WARDEN_RETURN_IF_ERROR(set.WithContext("--storage " + name));
  }
  if (!options.key_file.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const KeyFile keys,
                            KeyFile::Read(options.key_file).WithContext("--key-file"));
    WARDEN_ASSIGN_OR_RETURN(const auto saved, keys.StorageFor(sources.remote));
    if (saved) sources.saved = *saved;
  }
  WARDEN_ASSIGN_OR_RETURN(options.access, ResolveAccess(files, sources));
  return {};
}

Status ReadEarlierSettings(Files& files, InitOptions& options, const Deadline& deadline) {
  if (options.key_file.empty() || options.destination.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const KeyFile keys,
                          KeyFile::Read(options.key_file).WithContext("--key-file"));
  if (!options.is_named && !keys.cluster.empty()) options.cluster.name = keys.cluster;
  WARDEN_RETURN_IF_ERROR(offsite::PingShare(options.destination));
  std::string remote = options.destination;
  if (!IsRemote(remote)) {
    WARDEN_ASSIGN_OR_RETURN(remote, DirectoryOfCopies(files, options));
  }
  WARDEN_ASSIGN_OR_RETURN(const PlannedDestination planned,
                          OpenPlannedDestination(files, options, remote));
  const Result<offsite::SavedSettings> saved =
      ReadDestinationSettings({.location = remote,
                               .key_file = options.key_file,
                               .cluster = options.cluster.name,
                               .directory = planned.scratch->path(),
                               .rclone_config = planned.config.rclone_config,
                               .storage = planned.config.storage,
                               .needs_newest_key = true},
                              files, deadline);
  if (saved.ok()) options.saved = *saved;
  const Status failure = saved.status();
  if (failure.code() == Code::kNotFound && !options.is_named) {
    return failure.WithCode(Code::kInvalidArgument)
        .WithRemedy(failure.remedy()
                        .Then(failure.remedy().empty() ? "" : ". ")
                        .Then("To start a new destination with these keys, add --cluster NAME"));
  }
  if (failure.code() == Code::kPermissionDenied && !options.is_put_only) {
    return failure.AndRemedy(
        "if the credentials are write-only, add --put-only, and --endpoints unless a member runs "
        "here");
  }
  // Neither is an error: keys can be reused at a new destination, and credentials can be
  // write-only.
  return failure.code() == Code::kNotFound || failure.code() == Code::kPermissionDenied ? Status()
                                                                                        : failure;
}

Result<BackupChoices> PlanCopies(Files& files, const InitOptions& options, Installation& plan) {
  const Path directory = plan.config_file.parent_path();
  BackupChoices choices{
      .directory = {},
      .remote = options.destination,
      .has_rclone_config = IsRemote(options.destination),
      .is_put_only = options.is_put_only || (options.saved && options.saved->is_put_only),
      .retention = options.saved ? options.saved->retention : ""};
  const StorageAccess& access = options.access;
  if (choices.has_rclone_config) {
    plan.files.push_back(
        {directory / kRcloneConfigName, access.rclone_config, NewFile::Kind::kPrivate});
    choices.storage = access.storage.settings;
    if (!access.storage.ca_pem.empty()) {
      choices.storage.ca_file = kStorageCaName;
      plan.files.push_back({directory / kStorageCaName, access.storage.ca_pem});
    }
  } else if (!choices.remote.empty()) {
    WARDEN_ASSIGN_OR_RETURN(choices.remote, PlanDirectory(files, options, plan));
  } else if (!options.age_recipients.empty() || options.encrypts || options.is_put_only) {
    return Status(Code::kInvalidArgument,
                  options.is_put_only ? "--put-only applies only to off-site copies"
                  : options.encrypts  ? "--encrypt encrypts only copies"
                                      : "--age-recipient encrypts only copies",
                  "give a destination");
  }
  plan.remote = choices.remote;
  WARDEN_ASSIGN_OR_RETURN(KeyFile keys, FindKeys(files, options, directory));
  plan.files.push_back(
      {directory / kManifestKeyName, Join(keys.manifest_keys, "\n") + "\n",
       options.key_file.empty() ? NewFile::Kind::kSecret : NewFile::Kind::kPrivate});
  if (choices.remote.empty()) return choices;
  WARDEN_ASSIGN_OR_RETURN(const bool has_leftover_key, Exists(files, directory / kKeyFileName));
  const bool has_file = !options.key_file.empty() || has_leftover_key;
  WARDEN_RETURN_IF_ERROR(ChooseRecipients(options, has_file, keys, choices));
  if (options.saved && options.saved->is_encrypted && choices.age_recipients.empty()) {
    return Status(
        Code::kInvalidArgument,
        "the copies at the destination are encrypted, and it does not list the recipients",
        "add --age-recipient with your age public key");
  }
  WARDEN_ASSIGN_OR_RETURN(const bool is_current,
                          IsKeyFileCurrent(keys, choices.remote, access.storage));
  if (is_current && !options.key_file.empty()) return choices;
  plan.key_file = directory / kKeyFileName;
  if (!is_current) {
    WARDEN_ASSIGN_OR_RETURN(plan.key_file, FindUnusedKeyPath(files, directory));
  }
  if (keys.age_identity.empty() && !choices.age_recipients.empty())
    plan.needed_with_key.emplace_back("your age private key");
  if (!FitsInKeyFile(access.storage))
    plan.needed_with_key.push_back("a copy of " + (directory / kStorageCaName).string());
  // For example, an rclone crypt remote keeps its password in that file.
  if (access.has_other_options)
    plan.needed_with_key.push_back("a copy of " + (directory / kRcloneConfigName).string());
  plan.files.push_back(
      {plan.key_file, FormatKeyFile(options, keys, choices), NewFile::Kind::kKept});
  return choices;
}

Status CheckDestinationOwner(Files& files, const InitOptions& options, const Installation& plan,
                             const Deadline& deadline) {
  std::error_code ignored;
  const auto resolve = [&](const Path& path) {
    return std::filesystem::weakly_canonical(path, ignored);
  };
  if (plan.remote.starts_with('/') &&
      datadir::IsWithin(resolve(plan.remote), resolve(plan.backup_directory))) {
    return {Code::kInvalidArgument, plan.remote + " is inside the backup directory",
            "choose a destination on another disk"};
  }
  if (plan.remote.empty() || !options.cluster_id) return {};
  WARDEN_ASSIGN_OR_RETURN(const PlannedDestination planned,
                          OpenPlannedDestination(files, options, plan.remote));
  WARDEN_ASSIGN_OR_RETURN(const Path key_file, WritePlannedSigningKey(files, plan, planned));
  offsite::Destination remote_store({.cluster = options.cluster.name,
                                     .directory = plan.backup_directory,
                                     .manifest_key_file = key_file},
                                    planned.config, files);
  if (!remote_store.Look(deadline).ok())
    return {};  // the checks after the installation report this
  if (!options.adopts) {
    const Status owned = remote_store.CheckOwner(*options.cluster_id, deadline);
    const bool has_own_id =
        remote_store.records().FindDescription({*options.cluster_id}) != nullptr;
    if (owned.code() == Code::kFailedPrecondition && !has_own_id) {
      return owned.WithRemedy(
          "give each cluster its own directory or bucket. If this cluster has replaced the owner, "
          "add --adopt, and --key-file with the keys of the owner");
    }
  }
  WARDEN_ASSIGN_OR_RETURN(const bool has_leftover_key,
                          Exists(files, plan.config_file.parent_path() / kKeyFileName));
  return CheckIsSameInstallation(remote_store, options,
                                 !options.key_file.empty() || has_leftover_key);
}

Result<std::string> WarnOfActiveCluster(const InitOptions& options, const Installation& plan,
                                        const Env& env) {
  // Without either flag, CheckDestinationOwner has refused any other cluster's destination.
  if (plan.remote.empty() || (options.key_file.empty() && !options.adopts)) return std::string();
  WARDEN_ASSIGN_OR_RETURN(const PlannedDestination planned,
                          OpenPlannedDestination(env.files, options, plan.remote));
  config::ClusterConfig cluster = options.cluster;
  config::BackupConfig& backup = cluster.backup.emplace();
  backup.directory = planned.scratch->path();
  backup.destinations = {planned.config};
  WARDEN_ASSIGN_OR_RETURN(backup.manifest_key_file,
                          WritePlannedSigningKey(env.files, plan, planned));
  const auto latest = recovery_point::ResolveLatestAt(cluster, planned.config.name, {}, env)
                          .IgnoreError("the checks after the installation report it");
  if (!latest) return std::string();
  const WallTime now = env.clock.Now();
  for (const recovery_point::Timeline& each : latest->candidates) {
    const auto silence_max = each.has_archive ? kArchiveSilenceMax : kBackupSilenceMax;
    if (each.cluster_id == options.cluster_id || now - each.time > silence_max) continue;
    return fmt::format(
        "another cluster ({}{}) wrote to {} {}. If it is still running, the backups of both will "
        "mix, and a recovery will have to ask which to restore. After a test of the recovery, use "
        "another destination",
        FormatId(each.cluster_id), each.host.empty() ? "" : " on " + each.host, plan.remote,
        Relative(each.time, now));
  }
  return std::string();
}

Result<offsite::RecoveryKit> ReadRecoveryKit(const InitOptions& options, const Installation& plan) {
  offsite::RecoveryKit kit;
  if (plan.remote.empty()) return kit;
  const Path file = plan.key_file.empty() ? options.key_file : plan.key_file;
  PreloadKeyFile(file);  // the test runs as the service's user, who cannot read it
  WARDEN_ASSIGN_OR_RETURN(const KeyFile keys, KeyFile::Read(file));
  WARDEN_ASSIGN_OR_RETURN(kit.keys, DigestKeys::Read(file));
  // With --age-recipient alone, the operator may keep the private key elsewhere.
  if (!keys.age_identity.empty() && (options.encrypts || options.age_recipients.empty()))
    kit.identity_file = file;
  WARDEN_ASSIGN_OR_RETURN(kit.storage, keys.StorageFor(plan.remote));
  if (kit.storage && !FitsInKeyFile(options.access.storage))
    kit.storage->ca_pem = options.access.storage.ca_pem;
  return kit;
}

Status AdoptDestination(Files& files, const InitOptions& options, const Installation& plan,
                        const Deadline& deadline) {
  if (!options.adopts || !options.cluster_id) return {};
  WARDEN_ASSIGN_OR_RETURN(const config::ValidConfig config, config::Load(plan.config_file));
  const config::ClusterConfig& cluster = config->clusters.front();
  for (const config::DestinationConfig& destination : cluster.backup.value().destinations) {
    offsite::Destination remote_store(offsite::CopySourceOf(cluster), destination, files);
    WARDEN_RETURN_IF_ERROR(remote_store.Look(deadline));
    WARDEN_RETURN_IF_ERROR(
        options.replaces && !remote_store.can_read()
            ? remote_store.Replace(*options.cluster_id, *options.replaces, deadline)
            : remote_store.Adopt(*options.cluster_id, 0, deadline));
  }
  return {};
}

}  // namespace warden::setup
