// The stored versions of each host's control plane files. The folder `files` has the same layout in
// the backup directory and at a destination:
//
//   <id>.<host>.tar.age    the encrypted files
//   <id>.<host>.json       the signed record, which is written last
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/base/files.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/record.h"

namespace warden::offsite {

inline constexpr std::size_t kFileVersionBytesMax = std::size_t{10} << 20;

// Records are not encrypted, so they reveal nothing of a file's contents except paths.
struct FileVersion {
  std::string id = {};
  std::string host = {};
  WallTime since = {};  // when the files last changed
  WallTime stored = {};
  std::uint64_t file_count = 0;
  std::uint64_t size_bytes = 0;
  std::string sha256 = {};  // of the encrypted archive
  bool has_api_server = false;
  std::vector<std::string> recipients = {};
  std::vector<std::string> stamps = {};   // a hash of each entry's path and attributes, sorted
  std::vector<std::string> omitted = {};  // why needed files are missing from this version
  std::vector<std::string> skipped = {};  // paths that were left out on purpose, with the reason
  // The paths of its static pod manifests, sorted. Older records do not list them.
  std::optional<std::vector<std::string>> manifests = {};
  std::vector<std::string> missing_manifests = {};  // were moved aside when it was sealed

  bool IsComplete() const { return omitted.empty() && missing_manifests.empty(); }
  // Why it is not complete.
  std::vector<std::string> ListProblems() const;
  bool HasManifest(const std::string& path) const;
  std::string ArchiveName() const { return id + "." + host + ".tar.age"; }
  std::string RecordName() const { return id + "." + host + ".json"; }
  std::string FormatSigned(const DigestKeys& keys) const;
  // Fails with kDataLoss unless `archive` is this version's archive.
  Status CheckArchive(std::string_view archive) const;
  void ListFields(RecordFields& fields);
};

// The host in the name of a record, or an empty string for any other name.
std::string HostOfFileRecord(const std::string& name);

struct FileVersions {
  std::vector<FileVersion> versions = {};  // oldest first
  std::vector<Status> rejected = {};       // damaged or unauthenticated records

  // Without keys, signatures are not checked. A missing folder has no versions.
  static Result<FileVersions> Read(Files& files, const Files::Path& folder, const DigestKeys& keys);

  std::set<std::string> Hosts() const;
  // One host's versions, oldest first. Each is in effect from its `since` until the next one's.
  std::vector<FileVersion> OfHost(const std::string& host) const;
  // The version in effect at `time`. For earlier times, the first one is the best there is.
  std::optional<FileVersion> At(const std::string& host, WallTime time) const;
  // The earlier versions that have the missing manifests of `version`, newest first.
  std::vector<FileVersion> FindDonors(const FileVersion& version) const;
  // The versions that were replaced over a week ago, and that no recovery point needs.
  std::vector<FileVersion> FindExpired(const std::vector<backup::Brief>& backups,
                                       Seconds archive_keep_within, WallTime now) const;
};

}  // namespace warden::offsite
