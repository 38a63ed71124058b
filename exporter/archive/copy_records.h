// The SHA-256 of each segment as this host uploaded it, which allows checking an encrypted copy
// without the private key. Each digest is recorded as an empty file in the backup directory:
//
//   claims/<destination>.archive/<segment>.<SHA-256>
//
// The digests cannot be rebuilt from a listing, so they are kept outside the cache. Earlier
// releases wrote them to copies/<destination>/archive/, from where Remove() migrates them.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::archive {

// Holds the digests that existed when Read() was called.
class UploadDigests {
 public:
  UploadDigests() = default;
  static Result<UploadDigests> Read(Files& files, const Files::Path& backup_dir,
                                    const std::string& destination);
  // Does not fsync: losing a digest in a crash only leaves one copy unchecked.
  static Status Add(Files& files, const Files::Path& backup_dir, const std::string& destination,
                    const std::string& segment, std::string_view stored_bytes);

  bool Has(const std::string& segment) const { return digests_.contains(segment); }
  // A segment that was encrypted twice has two digests, and either one matches.
  bool Matches(const std::string& segment, std::string_view stored_bytes) const;
  // Deletes the digests of the segments for which `is_old` returns true.
  Status Remove(Files& files, const std::function<bool(const std::string&)>& is_old) const;

 private:
  std::vector<Files::Path> directories_;
  std::multimap<std::string, std::string> digests_;
};

}  // namespace warden::archive
