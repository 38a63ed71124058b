#include "exporter/cli/restore_kubeadm.h"

#include <filesystem>
#include <memory>
#include <ostream>
#include <utility>

#include "exporter/base/prompt.h"
#include "exporter/base/text.h"
#include "exporter/cli/output.h"

namespace warden::cli {
namespace {

using restore::KubeadmAnswer;

// Until somebody answers with one of the letters; an empty answer is none.
Result<KubeadmAnswer> AskSomebody(Console& console, const std::stop_token& stop) {
  while (true) {
    console.err << "  Continue? [y]es, [n]o: stop here, [u]ndo: " << std::flush;
    WARDEN_ASSIGN_OR_RETURN(const std::string line, ReadInputLine(stop));
    const std::string answer = ToLower(Trim(line));
    if (answer == "y" || answer == "yes") return KubeadmAnswer::kGoOn;
    if (answer == "n" || answer == "no") return KubeadmAnswer::kLeave;
    if (answer == "u" || answer == "undo") return KubeadmAnswer::kUndo;
  }
}

Status BadFlag(const std::string& what) {
  return {Code::kInvalidArgument, what};
}

}  // namespace

void KubeadmFlags::Declare(CLI::App& app) {
  app_ = &app;
  app.add_flag(
      "--kubeadm", kubeadm_,
      "This machine is a control-plane node of kubeadm: also stop and start its static pods");
  app.add_option("--manifests-dir", manifests_,
                 "Directory in which the kubelet finds its static pods")
      ->type_name("DIR")
      ->capture_default_str();
  app.add_flag("--yes", yes_, "Do not ask; only a run with --kubeadm or --all-members asks");
  app.add_flag(
      "--dry-run", dry_run_,
      "Check this machine and change nothing; with --kubeadm, also print the steps for every node");
  app.add_option("--until", until_, "With --kubeadm: stop after this step")
      ->type_name("stopped|swapped|etcd");
  app.add_flag("--peers-stopped", peers_stopped_,
               "With --kubeadm: do not check the other members, because they are stopped or "
               "already restored");
  app.add_option("--timeout", timeout_, "With --kubeadm: time limit for each step")
      ->capture_default_str();
  app.add_option("--cacert", ca_cert_,
                 "With --kubeadm: file with the CA of etcd, for the health check")
      ->type_name("FILE")
      ->capture_default_str();
  app.add_option("--cert", cert_,
                 "With --kubeadm: file with the client certificate for the health check")
      ->type_name("FILE")
      ->capture_default_str();
  app.add_option("--key", key_, "With --kubeadm: file with the key of the client certificate")
      ->type_name("FILE")
      ->capture_default_str();
}

void KubeadmFlags::DeclareForUndo(CLI::App& app) {
  app_ = &app;
  kubeadm_ = true;
  app.add_option("--timeout", timeout_, "Time limit for each step that waits for a pod to stop")
      ->capture_default_str();
}

Status KubeadmFlags::Check() const {
  if (kubeadm_) return Options().status();
  for (const CLI::Option* option : app_->parse_order()) {
    for (const char* name : {"--manifests-dir", "--until", "--peers-stopped", "--timeout",
                             "--cacert", "--cert", "--key"}) {
      if (option->get_name() == name)
        return BadFlag(std::string(name) + " can be used only together with --kubeadm");
    }
  }
  return {};
}

Result<restore::KubeadmOptions> KubeadmFlags::Options() const {
  restore::KubeadmOptions options;
  std::error_code ignored;  // leaves what was given, which is then not found
  const auto manifests = std::filesystem::absolute(manifests_, ignored).lexically_normal();
  options.node.manifests = manifests.has_filename() ? manifests : manifests.parent_path();
  options.peers_stopped = peers_stopped_;
  if (!until_.empty()) {
    options.until = restore::ParseKubeadmStep(until_);
    if (!options.until) return BadFlag("--until: use stopped, swapped or etcd");
  }
  Result<Milliseconds> timeout = ParseDuration(timeout_);
  if (!timeout.ok()) return std::move(timeout).WithContext("--timeout").error();
  if (timeout->count() == 0) return BadFlag("--timeout: must be more than 0");
  options.timeout = *timeout;
  return options;
}

int DescribeRestoreKubeadm(Console& console, const KubeadmFlags& flags, const restore::Plan& plan) {
  const Result<restore::KubeadmOptions> options = flags.Options();
  if (!options.ok()) return Fail(console, kUsage, options.error());
  for (const std::string& line : restore::DescribeKubeadm(plan, *options)) {
    console.out << line << "\n";
  }
  return kSuccess;
}

Status KubeadmFlags::CheckCanAsk() const {
  if (yes_ || InputIsTerminal()) return {};
  return BadFlag(
      "the command asks before each step, but standard input is not a terminal; "
      "add --yes to run all steps without questions");
}

Result<std::optional<restore::Journal>> KubeadmFlags::Execute(
    Console& console, restore::MemberRestore& member, const restore::RestoreTools& tools) const {
  WARDEN_ASSIGN_OR_RETURN(const restore::KubeadmOptions options, Options());
  const config::TlsConfig tls{
      .ca_file = ca_cert_, .cert_file = cert_, .key_file = key_, .server_name = {}};
  const auto node = machine::MakeNodeProbes(tls, kCrictl, tools.clock);
  const auto ask = [&](const std::string& /*step*/) -> Result<KubeadmAnswer> {
    if (yes_) return KubeadmAnswer::kGoOn;
    return AskSomebody(console, tools.stop);
  };
  return member.ExecuteKubeadm(options, *node, ask);
}

}  // namespace warden::cli
