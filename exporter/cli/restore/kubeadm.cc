#include "exporter/cli/restore/kubeadm.h"

#include <filesystem>
#include <ostream>
#include <utility>

#include "exporter/base/prompt.h"
#include "exporter/base/text.h"
#include "exporter/cli/flags/plan_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/machine/pods.h"
#include "exporter/restore/peers.h"

namespace warden::cli {
namespace {

// Until somebody answers with one of the letters; an empty answer is none.
Result<restore::OperatorAnswer> AskSomebody(Console& console, const std::stop_token& stop) {
  while (true) {
    console.err << "  Continue? [y]es, [n]o: stop here, [u]ndo: " << std::flush;
    WARDEN_ASSIGN_OR_RETURN(const std::string line, ReadInputLine(stop));
    const std::string answer = ToLower(Trim(line));
    if (answer == "y" || answer == "yes") return restore::OperatorAnswer::kContinue;
    if (answer == "n" || answer == "no") return restore::OperatorAnswer::kLeave;
    if (answer == "u" || answer == "undo") return restore::OperatorAnswer::kUndo;
  }
}

std::vector<std::string> ListKubeadmSteps(const restore::Plan& plan,
                                          const restore::MemberDirectories& place,
                                          const restore::LocalOptions& options) {
  const std::string manifests = options.manifests.string();
  const std::string holding = machine::HoldingIn(options.manifests.parent_path(), "<id>").string();
  const std::string clients =
      "kube-apiserver.yaml, kube-controller-manager.yaml, kube-scheduler.yaml";
  std::vector<std::string> others;
  for (const restore::MemberDirectories& other : plan.places) {
    if (other.name != place.name) others.push_back(other.name);
  }
  const std::size_t count = plan.places.size();
  const std::string wal = place.wal_dir ? " and " + place.wal_dir->string() : "";
  return {
      "prepare: write the new data next to " + place.data_dir.string() + wal +
          " and verify it; etcd can continue to run",
      "stop: move " + clients + " (if they exist) and etcd.yaml " + "from " + manifests + " to " +
          holding +
          ", one after the other; after each, wait until its ports are closed, its containers have "
          "stopped and the database is unlocked",
      "peers: wait until " + Join(others, ", ") + (others.empty() ? "" : " and ") +
          "every member of the old cluster has refused a connection, or has not responded for " +
          FormatDuration(restore::Peers::kSilence),
      "swap: rename the old data, and move the new data to " + place.data_dir.string() + wal,
      "etcd: move etcd.yaml back to " + manifests +
          ", and wait for a linearizable read, which needs " + std::to_string(count / 2 + 1) +
          " of " + std::to_string(count) + " members",
      "start: move " + clients + " back, one after the other; after each, wait until it listens",
      "finish: write the report next to " + place.data_dir.string(),
  };
}

}  // namespace

void KubeadmFlags::Declare(CLI::App& app) {
  app_ = &app;
  app.add_flag("--kubeadm", kubeadm_,
               "On a kubeadm control-plane node, also stop and start the static pods");
  app.add_option("--manifests-dir", manifests_, "The kubelet's static pod directory")
      ->type_name("DIR")
      ->capture_default_str();
  app.add_flag("--yes", yes_, "Skip the confirmation prompt for --kubeadm and --all-members");
  app.add_flag("--dry-run", dry_run_,
               "Check this host and change nothing; with --kubeadm, also print each node's steps");
  app.add_option("--stop-after", until_, "With --kubeadm: stop after this step")
      ->type_name("stopped|swapped|etcd");
  app.add_flag("--peers-stopped", peers_stopped_,
               "With --kubeadm: assume the other members are stopped or already restored");
  app.add_option("--timeout", timeout_, "With --kubeadm: timeout for each step")
      ->type_name("DURATION")
      ->capture_default_str();
  app.add_option("--cacert", ca_cert_, "With --kubeadm: etcd CA certificate for the health check")
      ->type_name("FILE")
      ->capture_default_str();
  app.add_option("--cert", cert_, "With --kubeadm: client certificate for the health check")
      ->type_name("FILE")
      ->capture_default_str();
  app.add_option("--key", key_, "With --kubeadm: client key for the health check")
      ->type_name("FILE")
      ->capture_default_str();
}

void KubeadmFlags::DeclareForUndo(CLI::App& app) {
  app_ = &app;
  kubeadm_ = true;
  app.add_option("--timeout", timeout_, "How long each step waits for a pod to stop")
      ->type_name("DURATION")
      ->capture_default_str();
}

Status KubeadmFlags::Check() const {
  if (kubeadm_) return Options().status();
  for (const CLI::Option* option : app_->parse_order()) {
    for (const char* name : {"--manifests-dir", "--stop-after", "--peers-stopped", "--timeout",
                             "--cacert", "--cert", "--key"}) {
      if (option->get_name() == name)
        return BadFlags(std::string(name) + " can be used only together with --kubeadm");
    }
  }
  return {};
}

Result<restore::LocalOptions> KubeadmFlags::Options() const {
  restore::LocalOptions options;
  std::error_code ignored;  // leaves what was given, which is then not found
  const auto manifests = std::filesystem::absolute(manifests_, ignored).lexically_normal();
  options.manifests = manifests.has_filename() ? manifests : manifests.parent_path();
  options.peers_stopped = peers_stopped_;
  if (!until_.empty()) {
    options.until = restore::ParseUntil(until_);
    if (!options.until) return BadFlags("--stop-after: use stopped, swapped or etcd");
  }
  Result<Milliseconds> timeout = ParseDuration(timeout_);
  if (!timeout.ok()) return std::move(timeout).WithContext("--timeout").error();
  if (timeout->count() == 0) return BadFlags("--timeout: must be greater than 0");
  options.timeout = *timeout;
  return options;
}

int DescribeRestoreKubeadm(Console& console, const KubeadmFlags& flags, const restore::Plan& plan) {
  const Result<restore::LocalOptions> options = flags.Options();
  if (!options.ok()) return Fail(console, kUsage, options.error());
  console.out << "Run the command on all nodes at the same time. Or run it on each node with\n"
                 "--stop-after stopped, then with --stop-after swapped, then with\n"
                 "--stop-after etcd, and finally without --stop-after.\n"
                 "If any of steps 2 to 5 fails, the command undoes it.\n";
  for (const restore::MemberDirectories& place : plan.places) {
    const std::string urls = Join(restore::PeerUrlsOf(plan, place.name), ", ");
    console.out << "\nnode of " << place.name << " (" << urls << "):\n";
    int number = 0;
    for (const std::string& step : ListKubeadmSteps(plan, place, *options)) {
      console.out << "  " << ++number << ". " << step << "\n";
    }
  }
  return kSuccess;
}

Status KubeadmFlags::CheckCanAsk() const {
  if (yes_ || InputIsTerminal()) return {};
  return BadFlags("the command asks before each step, but standard input is not a terminal",
                  "add --yes to run all steps without prompting");
}

Result<restore::Journal> KubeadmFlags::Execute(Console& console, restore::MemberRestore& member,
                                               const Env& env) const {
  WARDEN_ASSIGN_OR_RETURN(const restore::LocalOptions options, Options());
  const config::TlsConfig tls{
      .ca_file = ca_cert_, .cert_file = cert_, .key_file = key_, .server_name = {}};
  const auto node = machine::MakeNodeProbes(tls, kCrictl, env.clock);
  const auto ask = [&](const std::string& /*step*/) -> Result<restore::OperatorAnswer> {
    if (yes_) return restore::OperatorAnswer::kContinue;
    return AskSomebody(console, env.stop);
  };
  return member.ExecuteKubeadm(options, *node, ask);
}

}  // namespace warden::cli
