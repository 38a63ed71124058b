// Finds the line in etcd's log that says why it exited, or why it cannot finish starting. Pure.
// In this module, an "end" is such a fatal error or startup blocker.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/record.h"
#include "exporter/machine/etcd_log.h"
#include "exporter/machine/startup_failures.h"

namespace warden::machine {

struct EtcdEnd {
  EndCause cause = EndCause::kOther;
  std::string message = {};  // as etcd logged it

  void ListFields(RecordFields& fields);
};

// Finds the last fatal error or panic. nullopt: there is none, or etcd was started again.
std::optional<EtcdEnd> FindEtcdEnd(const std::vector<std::string>& log);

// Finds an exit that was logged after `before` was read. A restart does not hide it unless etcd
// then became ready, so this also works in a restart loop.
std::optional<EtcdEnd> FindNewEtcdEnd(const EtcdLog& before, const EtcdLog& now);

// The lines that were logged after `before` was read.
std::vector<std::string> ListNewLines(const EtcdLog& before, const EtcdLog& now);

// Finds a known error that leaves etcd running, but keeps it from serving clients.
std::optional<EtcdEnd> FindStartupBlocker(const std::vector<std::string>& log);

// The lines of the last few minutes. Without timestamps, the last few lines.
std::vector<std::string> KeepRecentLines(const std::vector<std::string>& log, WallTime now);

// Up to three different warnings and errors since etcd last started. Those about peers come first.
std::vector<std::string> ListCurrentErrors(const std::vector<std::string>& log);

// These expect a line from WithoutLogPrefix.
bool IsStartLine(std::string_view line);
bool IsReadyLine(std::string_view line);
bool IsFatalLine(std::string_view line);

// The quoted message, and its meaning if it is known.
std::string DescribeEnd(const EtcdEnd& end);

// Removes "TIME " (docker, kubectl), "TIME stderr F " (CRI) or "TIME HOST etcd[7]: " (journald).
std::string_view WithoutLogPrefix(std::string_view line);

// K3s and k0s write the journal in logrus's format, and k0s quotes each line of etcd in an entry of
// its own. Returns such a line as etcd wrote it, with its prefix, and nullopt for the entries of
// other components, unless they are fatal. Lines in other formats are returned unchanged.
std::optional<std::string> UnwrapSupervisorLine(std::string_view line);

// The text of a line, without the prefix of the journal or container runtime, and without JSON.
std::string MessageOfLine(std::string_view line);

}  // namespace warden::machine
