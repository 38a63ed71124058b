// An object store that handles rclone's command lines in memory. Several hosts can share one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/offsite/rclone.h"
#include "tests/long/simulation/age_key.h"

namespace warden::simulation {

inline constexpr const char* kRemote = "simulated:bucket";

class Bucket {
 public:
  struct Object {
    std::string content;
    std::uint64_t version = 0;
    bool is_damaged = false;
    bool is_truncated = false;  // damage that a listing shows
  };

  bool is_reachable = true;
  bool truncates_next_snapshot = false;                    // while the upload reports success
  std::function<void(const std::string& name)> on_delete;  // called before the deletion

  // Runs one rclone command for the host that has these files.
  Status Run(Files& local, const std::vector<std::string>& arguments, const offsite::Sink& output,
             std::string_view input);

  // By their paths below kRemote.
  const std::map<std::string, Object>& objects() const { return objects_; }
  // The snapshot of a backup whose manifest is here too, or nullptr.
  const Object* FindCopy(const std::string& id) const;
  bool HasIntactCopy(const std::string& id) const;
  bool HasReadableCopy(const std::string& id) const;  // intact, and not for a lost key
  bool WasRenewed(const std::string& id) const { return renewed_.contains(id); }  // for a new key
  // The stored snapshot, decrypted with the current key if need be.
  std::optional<std::string> ReadCopy(const std::string& id) const;
  // How many calls have failed, or have returned damaged data.
  int failures() const { return failures_; }

  bool has_key() const { return key_.has_value(); }
  // Destroys the private key, and returns the public key of a new one.
  std::string ReplaceKey();
  void Truncate(const std::string& name);
  void FlipByte(const std::string& name);

 private:
  Status Put(Files& local, const Files::Path& from, const std::string& name);
  void Store(const std::string& name, std::string content);
  Status Get(Files& local, const std::string& name, const Files::Path& to) const;
  void Delete(const std::string& name);
  std::string List(const std::string& prefix) const;

  std::map<std::string, Object> objects_;
  std::uint64_t last_version_ = 0;
  int failures_ = 0;
  std::optional<AgeKey> key_;
  std::uint64_t key_version_ = 0;  // the objects up to this version are older than the key
  std::set<std::string> renewed_;
};

}  // namespace warden::simulation
