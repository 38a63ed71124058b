// Saves a verified snapshot and its member list outside the backup directory, or streams a snapshot
// to the caller.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "exporter/base/progress.h"
#include "exporter/snapshot/take.h"

namespace warden::backup {

struct SaveOptions {
  Files::Path path;
  std::optional<snapshot::Source> source = std::nullopt;  // nullopt: the best member
  // Set this if a lock keeps other processes from saving to `path`. The temporary file then has a
  // fixed name, and what a killed run has left under that name is removed.
  bool is_exclusive = false;
  bool overwrites = false;  // a verified snapshot atomically replaces a file at `path`
};

struct SavedFile {
  Files::Path path;
  snapshot::Taken taken;
  bool has_member_list = true;  // if not, the last of `taken.notes` says why
};

struct SaveResult {
  Status status;
  std::optional<SavedFile> file = std::nullopt;  // also set for a file in quarantine
};

// Fails if the directory does not exist, or if the path or PATH.quarantined is taken. With
// `overwrites`, the path may be a regular file.
Status CheckSaveTarget(Files& files, const SaveOptions& options);

// kAlreadyExists means that `options.path` is taken. If the hashes show inconsistent data, the
// snapshot is saved as PATH.quarantined, replaces no file, and the status is kDataLoss.
// `context.voters`, if set, is extended to all members, so that they attest a snapshot from a
// single endpoint.
SaveResult SaveSnapshot(const SaveOptions& options, const snapshot::Context& context,
                        const Deadline& deadline);

struct SaveAllResult {
  std::vector<SavedFile> files;
  std::vector<std::string> unreachable;  // one line for each member that was skipped
  bool is_complete = true;               // every member has a file, and no file is in quarantine
};

// Saves one file from each member that responds, and needs no quorum: "backup.db" becomes
// "backup.etcd-1.db". Each failed snapshot is a note. Fails if no member can send a snapshot.
Result<SaveAllResult> SaveAllMembers(const SaveOptions& options, const snapshot::Context& context,
                                     const Deadline& deadline, ProgressSink& progress);

// Passes the snapshot of the best member to `write`. If a member fails before its first byte, the
// failure is a note and the next member is tried. After the first byte a failure is final, because
// the bytes cannot be taken back.
Result<snapshot::Taken> StreamSnapshot(
    const std::function<Status(std::span<const std::byte>)>& write,
    const snapshot::Context& context, const Deadline& deadline, ProgressSink& progress);

}  // namespace warden::backup
