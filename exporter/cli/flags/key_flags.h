// Flags shared by the `keys` commands, which read the history of keys.
#pragma once

#include <CLI/App.hpp>
#include <memory>
#include <string>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/history/change_log.h"
#include "exporter/history/live_snapshot.h"
#include "exporter/history/values.h"
#include "exporter/kubernetes/selector.h"

namespace warden::cli {

// The arguments KEY, and the flags --prefix, --namespace, --all-namespaces and --etcd-prefix.
class SelectorFlags {
 public:
  // `action` is the verb for the help texts, such as "Show".
  void Declare(CLI::App& app, const std::string& action);
  // Fails with kInvalidArgument if a name or prefix is empty, or if -A has no resource type.
  Result<kubernetes::Selector> Read() const;

 private:
  std::vector<std::string> names_;
  std::vector<std::string> prefixes_;
  std::vector<std::string> namespaces_;
  bool all_namespaces_ = false;
  std::string etcd_prefix_;
};

// The flag --encryption-config.
class EncryptionFlag {
 public:
  void Declare(CLI::App& app);
  Result<kubernetes::EncryptionKeys> Read() const;

 private:
  std::string file_;
};

// The flags that say how values are printed.
class ShowFlags {
 public:
  void Declare(CLI::App& app);
  Result<history::ShowOptions> Read() const;

 private:
  EncryptionFlag encryption_;
  history::ShowOptions options_;
};

// Declares --since, --until, --since-revision and --until-revision.
void DeclarePeriod(CLI::App& app, history::Period& period, const std::string& since_help);

void DeclareLimit(CLI::App& app, std::size_t& limit, const std::string& help);
// The flags that select the state just before an incident, a deletion or a change.
struct BeforeFlags {
  // Declare them after --at-time and --at-revision.
  void Declare(CLI::App& app, const std::string& action);
  bool given() const { return deletion || change || !incident.empty(); }

  std::string incident;
  bool deletion = false;
  bool change = false;
};

// The snapshot or archive to read history from, and the environment for reading it. Create it
// before starting any thread, because it sets up signal handling.
struct HistorySource {
  explicit HistorySource(Console& console) : command(console) {}
  Env env() { return command.env(interruption.token()); }
  // Prints the log's notes, and returns an error if part of the log was corrupt.
  Status Finish(const history::ChangeLog& log);

  const Interruption interruption;
  CommandEnv command;
  std::optional<config::ValidConfig> config;
  std::unique_ptr<history::LiveSnapshot> live;  // null unless `request` reads it
  recovery_point::Request request;
};

// The flags --from, --destination, --unproven and --key-file, and those that select the cluster.
class HistorySourceFlags {
 public:
  void Declare(CLI::App& app);
  // The flags that make a suggested command read the same source.
  std::vector<std::string> Arguments() const;
  const ConnectionFlags& connection() const { return connection_; }
  // Loads the configuration, unless --from names a file. Without --from and without backups, takes
  // a snapshot of the live cluster. So does --endpoints, unless the caller `prefers_config`.
  Result<std::unique_ptr<HistorySource>> Open(Console& console, bool prefers_config = false) const;

 private:
  ConnectionFlags connection_;
  std::string from_ = "latest";
  std::string destination_;
  bool unproven_ = false;
  IdentityFlag identity_;
  const CLI::App* app_ = nullptr;
};

}  // namespace warden::cli
