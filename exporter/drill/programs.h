// Which etcd runs a drill: programs are asked for their version, and the right one is chosen.
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/open_directory.h"
#include "exporter/base/result.h"
#include "exporter/datadir/target.h"

namespace warden::drill {

// For Command::sink: keeps the beginning of what a program says in `text`, which outlives it.
std::function<Status(std::span<const std::byte>)> KeepBeginning(std::string& text,
                                                                std::size_t bytes_max);

// `init` copies the program of the member to this place, where the service can run it.
inline constexpr const char* kCopiedEtcd = "/usr/local/libexec/etcd-warden/etcd";
// The remedy for drills without an etcd.
const char* AdviseOnMissingEtcd();

struct EtcdProgram {
  std::filesystem::path path;  // absolute
  std::string version;         // "3.5.16"
  datadir::Target target = datadir::Target::k37;
  // The directory in /proc of a running etcd. It is held open, because the id of a process can pass
  // to another one.
  std::shared_ptr<const OpenDirectory> process = {};

  std::filesystem::path Executable() const { return process ? process->ShortPath() / "exe" : path; }
};

struct EtcdPrograms {
  std::vector<EtcdProgram> found;       // in the order of the candidates
  std::vector<std::string> complaints;  // about those that cannot be used, one line each
};

// Asks each for its version: a path, or a name that is looked up in PATH. Without candidates, asks
// `etcd` and kCopiedEtcd. If neither has the version `wanted` or a newer one, also asks the running
// etcds that belong to root or to this user and share the network of this process.
EtcdPrograms FindEtcdPrograms(const std::vector<std::filesystem::path>& candidates,
                              const Deadline& deadline,
                              datadir::Target wanted = datadir::Target::k34);

// Runs `etcd --version`.
Result<std::string> AskForVersion(const std::filesystem::path& path, const Deadline& deadline);
// "3.5.16" of what `etcd --version` prints; kInvalidArgument if that is something else.
Result<std::string> ParseEtcdVersion(std::string_view output);

// The one with the lowest minor that is not older than `minimum`, the first of equals: what comes
// closest to the cluster that the backup is of. kNotFound says what there is instead. Pure.
Result<EtcdProgram> ChooseEtcd(const EtcdPrograms& programs, datadir::Target minimum);

}  // namespace warden::drill
