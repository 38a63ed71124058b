// Reads the stored versions, from the backup directory or from one destination.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/file_tree.h"
#include "exporter/offsite/file_versions.h"
#include "exporter/offsite/round.h"

namespace warden::host_files {

// At most one of the last three fields is set. Without any, the newest version is meant.
struct VersionQuery {
  std::string host = {};
  std::string backup = {};  // an ID, or a part of one
  std::optional<WallTime> time = {};
  std::string id = {};  // of a version of any host
};

struct ChosenVersion {
  offsite::FileVersion version;
  std::vector<std::string> warnings = {};
};

struct VersionContents {
  std::vector<TreeEntry> entries = {};
  std::vector<std::string> notes = {};
  std::vector<std::string> problems = {};  // why needed files are still missing
};

// The host's version that was in effect at `time`, or its newest one. `files extract` and `recover`
// both choose this way.
Result<ChosenVersion> ChooseVersionAt(const offsite::FileVersions& stored, const std::string& host,
                                      std::optional<WallTime> time);

class Repository {
 public:
  // `destination` may be null. `cluster` outlives the result, and needs no `backup.files` section.
  static Result<Repository> Open(const config::ClusterConfig& cluster,
                                 const config::DestinationConfig* destination,
                                 offsite::Unproven unproven, const offsite::CopyContext& context);

  const offsite::FileVersions& stored() const { return stored_; }
  Result<ChosenVersion> Choose(const VersionQuery& query) const;
  // Verifies the archive against its signed record, and decrypts it in memory. Manifests that were
  // moved aside, and the files that they use, come from earlier versions.
  Result<VersionContents> Read(const offsite::FileVersion& version,
                               const Files::Path& identity_file) const;

 private:
  Repository(const config::ClusterConfig& cluster, Env env)
      : cluster_(cluster), env_(std::move(env)) {}
  Result<std::string> ReadArchive(const offsite::FileVersion& version) const;
  Result<std::vector<TreeEntry>> Decrypt(const offsite::FileVersion& version,
                                         const Files::Path& identity_file) const;

  const config::ClusterConfig& cluster_;
  Env env_;
  std::optional<offsite::Rclone> remote_;
  offsite::FileVersions stored_;
  std::vector<backup::Brief> backups_;
};

}  // namespace warden::host_files
