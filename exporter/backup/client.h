// Runs one backup job from outside of the daemon. If another process holds the catalogue, that
// process gets a request and runs the job. Otherwise the job runs in this process.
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
  // A daemon that restarts has this long to come back before this process takes the catalogue.
  Milliseconds restart_timeout{5'000};
  // A daemon looks for requests every second. It is stuck if it has not accepted one in this time.
  Milliseconds accept_timeout{15'000};
  Milliseconds poll{100};     // between two looks at the job
  std::stop_token stop = {};  // ends the wait with kCancelled
  // Stops waiting, with kUnavailable, once the attempts have kept failing for this long.
  std::optional<Milliseconds> retry_timeout = {};
};

// Returns the job when it has ended, also if it has failed. Each failed attempt before the end is
// a note. kDeadlineExceeded: the job did not end in time. kUnavailable: the holder of the catalogue
// did not accept the request.
Result<Job> RunJob(JobRequest request, const ClientOptions& options, const WorkerContext& context,
                   ProgressSink& progress);

}  // namespace warden::backup
