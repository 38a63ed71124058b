#include "exporter/setup/destination.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "exporter/backup/manifest_proof.h"
#include "exporter/base/environment.h"
#include "exporter/base/text.h"
#include "exporter/config/destinations.h"
#include "exporter/config/loader.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/url.h"
#include "exporter/setup/config_text.h"
#include "exporter/setup/key_file.h"
#include "exporter/setup/rclone_settings.h"

namespace warden::setup {
namespace {

using backup::ManifestProof;

// The saved settings, and the result of verifying their signature.
struct DestinationFacts {
  offsite::SavedSettings settings;
  ManifestProof proof = ManifestProof::kNoKey;
  bool is_signed = false;
};

Status ExplainEmptyDestination(const config::DestinationConfig& destination,
                               const Deadline& deadline) {
  std::vector<std::string> subdirectories;
  if (const auto entries = offsite::MakeRclone(destination).ListWithDirectories(deadline);
      entries.ok()) {
    for (const offsite::RemoteFile& entry : *entries) {
      if (entry.is_directory && subdirectories.size() < 5)
        subdirectories.push_back(offsite::AsDirectory(destination.remote) + entry.name);
    }
  }
  return {Code::kNotFound, destination.remote + " has no etcd-warden backups",
          (subdirectories.empty() ? "check the path against the one in recovery.key"
                                  : "give one of its directories: " + Join(subdirectories, ", "))};
}

Result<DestinationFacts> ReadNewestCopy(const config::DestinationConfig& destination,
                                        const DigestKeys& keys, const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const offsite::CopiesThere copies,
                          offsite::AskForCopies(destination, deadline));
  if (!copies.newest) return ExplainEmptyDestination(destination, deadline);
  const backup::Manifest& copy = copies.newest->manifest;
  DestinationFacts facts{.settings = {.cluster_name = copy.cluster_name,
                                      .is_encrypted = copies.newest->is_encrypted()},
                         .proof = backup::Prove(copies.newest->text, keys),
                         .is_signed = !copy.keyed_digest.empty()};
  for (const etcd::Member& member : copy.members) {
    if (!member.client_urls.empty()) facts.settings.endpoints.push_back(member.client_urls.front());
  }
  if (facts.settings.endpoints.empty()) facts.settings.endpoints = {copy.endpoint};
  return facts;
}

Status CheckSignature(const DestinationFacts& facts, const DestinationOptions& options,
                      const std::string& remote) {
  const std::string without_key =
      facts.settings.is_encrypted
          ? "If you have only the age private key, pass that as --key-file and add --unproven"
          : "If the key is lost, --unproven reads the copies without verifying their signatures";
  if (facts.proof == ManifestProof::kForged) {
    return {Code::kUnauthenticated,
            remote + " is not signed with a key from " + options.key_file.string() +
                ": the file is damaged or belongs to another installation, or the destination was "
                "changed",
            "use the correct file, or omit --key-file. " + without_key};
  }
  if (options.accepts_unproven) return {};
  if (facts.proof == ManifestProof::kUnsigned) {
    return {Code::kUnauthenticated, remote + " is not signed, so the key cannot authenticate it",
            "if the backups were made without a key, add --unproven"};
  }
  if (facts.proof == ManifestProof::kProven || !facts.is_signed) return {};
  return {Code::kUnauthenticated,
          "the backups at " + remote + " are signed, and the key is missing",
          "add --key-file with the file recovery.key or manifest.key that `init` wrote. " +
              without_key};
}

}  // namespace

bool MayBeDestinationUrl(std::string_view text) {
  return text.find_first_of("/:") != std::string_view::npos || text == ".";
}

Status ReadKeyFileStorage(Files& files, const Files::Path& scratch, DestinationOptions& options) {
  if (options.key_file.empty()) return {};
  const std::string remote = offsite::RemoteOfUrl(options.location);
  WARDEN_ASSIGN_OR_RETURN(const KeyFile keys,
                          KeyFile::Read(options.key_file).WithContext("--key-file"));
  WARDEN_ASSIGN_OR_RETURN(const auto saved, keys.StorageFor(remote));
  if (!saved && !keys.storage.empty() && offsite::IsUrl(remote) && options.warn) {
    options.warn(
        "the key file's storage settings are for another bucket and are not used. If the "
        "backups have moved, update the bucket in its `# storage:` line");
  }
  if (!saved) return {};
  const AccessSources sources{.remote = remote, .variables = CurrentVariables(), .saved = *saved};
  WARDEN_ASSIGN_OR_RETURN(const offsite::PortableStorage storage, ResolvePortable(files, sources));
  WARDEN_ASSIGN_OR_RETURN(options.storage, storage.Materialize(files, scratch));
  return {};
}

Result<offsite::SavedSettings> ReadDestinationSettings(const DestinationOptions& options,
                                                       Files& files, const Deadline& deadline) {
  const config::DestinationConfig destination{.name = kDestinationName,
                                              .remote = offsite::RemoteOfUrl(options.location),
                                              .rclone_config = options.rclone_config,
                                              .storage = options.storage};
  const std::string& remote = destination.remote;
  WARDEN_RETURN_IF_ERROR(config::CheckNoCredentials(options.location).WithContext("--destination"));
  if (!FindProgram("rclone"))
    return Status(Code::kNotFound, "rclone is required to read destinations, but is not in PATH",
                  "install it");
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys,
                          DigestKeys::Read(options.key_file).WithContext("--key-file"));
  offsite::Destination remote_store({.cluster = options.cluster,
                                     .directory = options.directory,
                                     .manifest_key_file = options.key_file},
                                    destination, files);
  WARDEN_RETURN_IF_ERROR(remote_store.Look(deadline));
  WARDEN_ASSIGN_OR_RETURN(const offsite::ClusterIds foreign_ids, remote_store.FindStrangers());
  offsite::ClusterIds own;
  for (const offsite::ClusterIds& cluster : remote_store.records().ListClusters()) {
    if (!offsite::ShareAnId(cluster, foreign_ids)) own.insert(cluster.begin(), cluster.end());
  }
  DestinationFacts facts;
  if (const offsite::Description* found = remote_store.records().FindDescription(own)) {
    facts = {found->settings, found->proof, found->is_signed};
  } else {
    WARDEN_ASSIGN_OR_RETURN(facts, ReadNewestCopy(destination, keys, deadline));
  }
  WARDEN_RETURN_IF_ERROR(CheckSignature(facts, options, remote));
  const auto& all = remote_store.records().descriptions;
  const auto newest = std::find_if(all.rbegin(), all.rend(), [&](const offsite::Description& each) {
    return offsite::ShareAnId(each.Ids(), own);
  });
  if (newest == all.rend() || newest->proof != ManifestProof::kForged) {
    if (options.warn && !keys.warning().empty()) options.warn(keys.warning());
    return facts.settings;
  }
  Status stale(Code::kUnauthenticated,
               "the newest records at " + remote + " are signed with a key that " +
                   options.key_file.string() +
                   " lacks, so the newest backups cannot be authenticated",
               "if the key was changed, add the new key to this file");
  if (options.needs_newest_key) return stale;
  if (options.warn) options.warn(stale.message());
  return facts.settings;
}

config::ClusterConfig ClusterOf(const offsite::SavedSettings& settings) {
  config::ClusterConfig cluster;
  cluster.name = settings.cluster_name;
  for (const std::string& url : settings.endpoints) {
    const Result<config::Endpoint> endpoint = config::ParseEndpoint(url);
    const bool is_usable =
        endpoint.ok() && std::ranges::count(cluster.endpoints, *endpoint) == 0 &&
        (cluster.endpoints.empty() || cluster.endpoints.front().tls == endpoint->tls);
    if (is_usable) cluster.endpoints.push_back(*endpoint);
  }
  const config::TlsConfig tls{.ca_file = settings.ca_file,
                              .cert_file = settings.cert_file,
                              .key_file = settings.key_file,
                              .server_name = {}};
  if (config::CheckTls(tls).ok()) cluster.tls = tls;
  return cluster;
}

Result<config::ValidConfig> LoadDestinationConfig(const DestinationOptions& options, Files& files,
                                                  const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const offsite::SavedSettings settings,
                          ReadDestinationSettings(options, files, deadline));
  config::ClusterConfig cluster = ClusterOf(settings);
  if (!options.cluster.empty()) cluster.name = options.cluster;
  const std::string text = FormatReaderConfig(
      cluster, options.key_file.empty() ? "" : std::filesystem::absolute(options.key_file),
      {.directory = options.directory,
       .remote = offsite::RemoteOfUrl(options.location),
       .age_recipients = settings.age_recipients,
       .storage = options.storage});
  std::vector<std::string> warnings;
  return config::Loader("the description of the destination", text).Load(warnings);
}

}  // namespace warden::setup
