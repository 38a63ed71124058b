// One directory at a destination, through the program rclone: whatever it can reach is one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/process.h"
#include "exporter/base/progress.h"
#include "exporter/base/result.h"
#include "exporter/config/backup_config.h"
#include "exporter/offsite/pack.h"
#include "exporter/offsite/zstd.h"

namespace warden::offsite {

struct RemoteOptions {
  // "NAME:PATH", where NAME is a section of rclone's configuration, or an absolute path. Settings
  // inside it ("NAME,key=value:" or ":s3,…:") are refused: they would stand in the argument vector.
  std::string remote;
  std::filesystem::path config_file;  // empty: rclone's own default
  std::string bandwidth_limit;        // bytes per second, or what rclone's --bwlimit knows
  config::StorageSettings storage = {};
  std::optional<Variables> environment = {};  // replaces the process's own
};

struct RemoteFile {
  std::string name;
  std::uint64_t size_bytes = 0;
  // By lowercase kind ("md5", "sha1", "sha256"), hex; only those that the destination knows.
  std::map<std::string, std::string> hashes = {};
  bool is_directory = false;
};

// The remote with a final slash. Without it, newer versions of rclone first look for a file of
// that name, which a key for one prefix of a bucket may not do.
std::string AsDirectory(const std::string& remote);

// kInvalidArgument if it is not of the form that RemoteOptions asks for.
Status CheckRemote(std::string_view remote);
// The section of rclone's configuration that it names; empty for an absolute path.
std::string RemoteName(std::string_view remote);

// Names are plain file names: one with a slash, a leading dot or a control character is
// kInvalidArgument. A failure is kNotFound (file, directory, section of the configuration, rclone
// itself), kPermissionDenied, kUnauthenticated, kResourceExhausted (no space), kUnavailable
// (network, or the destination's own trouble: worth another try later), kDeadlineExceeded,
// kCancelled, else kUnknown; its message is rclone's own. Thread-safe.
class Rclone {
 public:
  // `program` is another one in tests only.
  explicit Rclone(RemoteOptions options, std::string program = "rclone");

  // Replaces what is there. Lists and deletes nothing, so credentials that may only write do. At an
  // absolute path the file is for the owner only, and gets its name when it is whole and synced;
  // elsewhere this is up to the destination: object stores show whole files only, SFTP and WebDAV
  // one while it grows, and what is left of it after a failure.
  Status Upload(const std::filesystem::path& from, const std::string& name,
                const Deadline& deadline) const;
  // As Upload, from a source of exactly that size, which must own everything that it uses.
  Status UploadStream(Source source, std::uint64_t size_bytes, const std::string& name,
                      const Deadline& deadline) const;
  // nullopt: there is no such file, or no such directory.
  Result<std::optional<RemoteFile>> Stat(const std::string& name, const Deadline& deadline) const;
  // The files of the directory itself, without hashes; those whose size is unknown are left out. No
  // such directory is kNotFound, or an empty list where directories are only a manner of speaking
  // (object stores).
  Result<std::vector<RemoteFile>> List(const Deadline& deadline) const;
  Result<std::vector<RemoteFile>> ListWithDirectories(const Deadline& deadline) const;
  // A whole small file; a larger one is kResourceExhausted.
  Result<std::string> Read(const std::string& name, std::size_t bytes_max,
                           const Deadline& deadline) const;
  // Into the new file `to` (0600, synced). It ends at `size_bytes`: a file that has more or less is
  // kDataLoss. On failure nothing stays there.
  Status Download(const std::string& name, const std::filesystem::path& to,
                  std::uint64_t size_bytes, const Deadline& deadline,
                  const ByteProgress& progress = {}) const;
  Status Stream(const std::string& name, const Deadline& deadline, const Sink& sink) const;
  // The SHA-256 (hex) of the file, all of it read back.
  Result<std::string> HashWhole(const std::string& name, const Deadline& deadline) const;
  // kNotFound if there is no such file, and the directory could be listed to see that.
  Status Remove(const std::string& name, const Deadline& deadline) const;
  // Many small files with few calls, several at once. Missing files are left out. Fails if the
  // files have more than `bytes_max` on average.
  Status DownloadAll(const std::vector<RemoteFile>& files, const std::filesystem::path& directory,
                     const Deadline& deadline, std::uint64_t bytes_max,
                     const ByteProgress& progress = {}) const;
  // As Upload, for the files with these paths below `directory`, with one call. rclone compares the
  // size and, if the destination has one, the hash of each file. A directory of this machine needs
  // no call: its files are read back.
  Status UploadAll(const std::filesystem::path& directory, const std::vector<std::string>& paths,
                   const Deadline& deadline) const;
  // Whether UploadAll starts a process.
  bool NeedsProcess() const {
    return !options_.remote.starts_with('/') || !options_.bandwidth_limit.empty();
  }
  Status RemoveAll(const std::vector<std::string>& names, const Deadline& deadline) const;
  // Whether the first part of a path is a bucket, which must exist before the first copy.
  Result<bool> HasBuckets(const Deadline& deadline) const;

  // The sections of the configuration file, without the colon that rclone appends.
  Result<std::vector<std::string>> ListRemotes(const Deadline& deadline) const;
  // The configuration as a JSON object of sections. It contains secrets.
  Result<std::string> DumpConfig(const Deadline& deadline) const;
  // The first line of `rclone version`.
  Result<std::string> Version(const Deadline& deadline) const;
  // Where it is if none is named.
  static Result<std::filesystem::path> DefaultConfig(const Deadline& deadline);

 private:
  Result<Ended> Call(std::vector<std::string> arguments, const Deadline& deadline,
                     Sink sink = nullptr, Source input = {}) const;
  // Fails on a bad name or remote.
  Result<std::string> PathOf(const std::string& name) const;
  // Calls rclone with the names on its standard input.
  Status CallWith(const std::vector<std::string>& names, std::vector<std::string> arguments,
                  const Deadline& deadline) const;
  // A whole file of any place that rclone can reach.
  Status Cat(const std::string& path, const Deadline& deadline, const Sink& sink) const;
  Status Fetch(const std::string& path, const std::filesystem::path& to, std::uint64_t size_bytes,
               const Deadline& deadline, const ByteProgress& progress = {}) const;
  // Upload where the destination is a directory of this machine.
  Status Place(const std::filesystem::path& from, const std::filesystem::path& to,
               const Deadline& deadline) const;
  Result<std::vector<RemoteFile>> ListAt(const std::string& directory, const Deadline& deadline,
                                         bool with_directories = false) const;
  Result<std::optional<RemoteFile>> Look(const std::string& path, bool with_hashes,
                                         const Deadline& deadline) const;

  const RemoteOptions options_;
  const std::string program_;
};

Rclone MakeRclone(const config::DestinationConfig& destination);

// What the size and hashes of a file at its destination prove.
enum class Proof {
  kHash,      // the size and at least one hash are the same
  kSizeOnly,  // the size is the same, and there is no hash in common: read the file back
};

// kDataLoss if the size or any hash that both sides know differs.
Result<Proof> Prove(const RemoteFile& remote, const Packed& packed);

}  // namespace warden::offsite
