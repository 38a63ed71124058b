#include "exporter/app/serve.h"

#include <atomic>
#include <optional>

#include "exporter/app/build.h"
#include "exporter/app/host.h"
#include "exporter/app/local_reports.h"
#include "exporter/app/signals.h"
#include "exporter/app/supervision.h"
#include "exporter/base/background.h"
#include "exporter/base/environment.h"
#include "exporter/base/priority.h"
#include "exporter/base/service_manager.h"
#include "exporter/base/text.h"
#include "exporter/http/listen.h"

namespace warden::app {
namespace {

// Reads the configuration again whenever asked to, in the background, so that a reload which takes
// long delays no SIGTERM.
class Reloads {
 public:
  Reloads(Host& host, Supervision& supervision) : host_(host), supervision_(supervision) {
    work_.Start({}, {.round = [this](const std::stop_token& /*stop*/) { return Reload(); }});
  }

  // Requests during a reload are answered by one more after it: the file may have changed since.
  void Request() {
    is_requested_ = true;
    work_.Wake();
  }

 private:
  Nanoseconds Reload() {
    if (!is_requested_.exchange(false)) return kUntilWoken;
    supervision_.Reloading();
    supervision_.Reloaded(host_.Reload());  // A failure is logged and counted there.
    return kUntilWoken;
  }

  Host& host_;
  Supervision& supervision_;
  std::atomic<bool> is_requested_ = false;
  Background work_;  // its end waits for the reload under way, which Host::RequestStop cuts short
};

void LogServing(const Host& host, const http::Server& server, const ServeOptions& options,
                Logger& log) {
  const std::string version = CurrentBuild().version;
  const std::size_t clusters = host.runtime()->clusters().size();
  const std::string listen = Join(options.http.listen_addresses, ",");
  const std::string& prefix = options.routes.address.prefix;
  if (options.http.web_config_file.empty()) {
    log.Log(LogLevel::kInfo, "serving",
            {{"version", version}, {"clusters", clusters}, {"listen", listen}, {"prefix", prefix}});
  } else {
    log.Log(LogLevel::kInfo, "serving",
            {{"version", version},
             {"clusters", clusters},
             {"listen", listen},
             {"prefix", prefix},
             {"tls", server.tls() ? "true" : "false"},
             {"users", server.users()}});
  }
}

// A warning and no refusal: installations without users keep working after an upgrade.
void WarnOfStrangers(const http::Server& server, const http::Options& options, Logger& log) {
  if (server.keeps_strangers_out()) return;
  std::vector<std::string> open;
  for (const std::string& text : options.listen_addresses) {
    const Result<http::ListenAddress> address = http::ParseListenAddress(text);
    if (address.ok() && http::IsOnNetwork(*address)) open.push_back(text);
  }
  if (open.empty()) return;
  log.Log(LogLevel::kWarn,
          "anyone who can reach this address can read the status, the configuration and the list "
          "of backups; configure users with --web.config.file, or listen on 127.0.0.1",
          {{"listen", Join(open, ",")}});
}

// The next signal; meanwhile the watchdog is fed, by the thread that would end the process in
// order.
int AwaitSignal(Signals& signals, Supervision& supervision) {
  if (supervision.interval() == Nanoseconds::zero()) return signals.Wait();
  while (true) {
    const Nanoseconds patience = supervision.CheckIfDue();
    if (const std::optional<int> signal = signals.WaitFor(patience)) return *signal;
  }
}

}  // namespace

Status Serve(const std::filesystem::path& config_file, const ServeOptions& options,
             const Env& env) {
  Signals signals;
  const bool is_systemd_service = !GetVariable("NOTIFY_SOCKET").empty();
  const ServiceManager manager = ServiceManager::FromEnvironment();
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<Host> host,
                          Host::Open(config_file, env, options.config_text));
  // Before HTTP, so that a daemon which is ready can also be asked.
  const std::unique_ptr<LocalServer> local =
      ServeLocalReports(*host, options.config_text.empty() ? config_file : "", options.http);
  WARDEN_ASSIGN_OR_RETURN(
      std::unique_ptr<http::Server> server,
      http::StartServer(options.http, MakeRoutes(*host, options.routes),
                        MakeObserver(host->common().instruments, options.routes, env.log),
                        env.log));
  // Under systemd, the unit's OOMScoreAdjust= applies, so that a drop-in can change it.
  if (!is_systemd_service) {
    VolunteerForOomKill().IgnoreError("some sandboxes have no writable /proc");
  }
  host->Start();
  LogServing(*host, *server, options, env.log);
  WarnOfStrangers(*server, options.http, env.log);
  Supervision supervision(manager, *host, options.http.listen_addresses.front(),
                          server->ports().front());
  supervision.Started();
  Reloads reloads(*host, supervision);
  int signal = AwaitSignal(signals, supervision);
  for (; signal == SIGHUP; signal = AwaitSignal(signals, supervision)) reloads.Request();
  signals.Restore();
  supervision.Stopping();
  env.log.Log(LogLevel::kInfo, "shutting down",
              {{"signal", signal == SIGINT ? "SIGINT" : "SIGTERM"}});
  host->RequestStop();
  server.reset();
  return {};
}

}  // namespace warden::app
