// Runs one backup job from outside the daemon. If another process has locked the backup directory,
// that process is asked to run the job. Otherwise the job runs in this process.
#pragma once

#include <stop_token>
#include <string>

#include "exporter/backup/engine.h"
#include "exporter/backup/queue.h"
#include "exporter/base/progress.h"

namespace warden::backup {

struct ClientOptions {
  std::string cluster_name;
  Settings settings;  // its schedules do not run
  Milliseconds timeout{3'600'000};
  // A restarting daemon has this long to come back before this process takes over the directory.
  Milliseconds restart_timeout{5'000};
  // A daemon polls for requests every second. It is stuck if it has not accepted one in this time.
  Milliseconds accept_timeout{15'000};
  Milliseconds poll{100};     // how often the job's state is read
  std::stop_token stop = {};  // ends the wait with kCancelled
  // Stops waiting, with kUnavailable, once the attempts have kept failing for this long.
  std::optional<Milliseconds> retry_timeout = {};
};

// Returns the job once it has ended, even if it failed. Earlier failed attempts are reported as
// notes. Returns kDeadlineExceeded if the job does not end in time, and kUnavailable if the process
// that has locked the directory does not accept the request.
Result<Job> RunJob(JobRequest request, const ClientOptions& options, const WorkerContext& context,
                   ProgressSink& progress);

}  // namespace warden::backup
