// Reads the tail of etcd's log, which usually shows why etcd does not start.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"

namespace warden::machine {

struct InstalledEtcd;

// A usage text or the stacks of all goroutines can follow the fatal line.
inline constexpr int kLogTailLines = 1000;

struct EtcdLog {
  // The lines keep their timestamps, which distinguish the runs of a restart loop.
  std::vector<std::string> lines = {};
  std::string command = {};  // shows more of the log
  Status failure = {};       // why the log could not be read
};

EtcdLog MakeEtcdLog(const Result<std::string>& text, std::string command);

// Reads the log from the journal, the kubelet's files or the supervisor.
EtcdLog ReadEtcdLog(Files& files, const InstalledEtcd& etcd);
EtcdLog ReadServiceLog(const std::string& unit);
EtcdLog ReadLogFile(Files& files, const Files::Path& path);
// `pods` is the directory in which the kubelet keeps the logs.
EtcdLog ReadPodLog(Files& files, const Files::Path& pods = "/var/log/pods");

// One log file of the static pod. The kubelet starts a new one for each restart.
struct PodRun {
  int restarts = 0;
  std::vector<std::string> lines = {};
};
// The logs that the kubelet has kept, oldest first.
Result<std::vector<PodRun>> ReadPodRuns(Files& files, const Files::Path& pods = "/var/log/pods");

// Returns the lines to show the user: the fatal error if there is one, or else the log's tail.
std::vector<std::string> DescribeLog(const EtcdLog& log);

}  // namespace warden::machine
