#include "exporter/cli/flags/endpoint_flags.h"

#include <algorithm>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/terminal.h"
#include "exporter/base/text.h"
#include "exporter/cli/output/output.h"
#include "exporter/setup/discovery.h"

namespace warden::cli {

namespace {

constexpr const char* kSrvVariable = "ETCDCTL_DISCOVERY_SRV";

}  // namespace

void EndpointFlags::Declare(CLI::App& app) {
  app_ = &app;
  const auto add_file = [&](const char* name, std::string& value, const char* help,
                            const char* variable) {
    return app.add_option(name, value, help)->envname(variable)->type_name("FILE");
  };
  options_ = {
      app.add_option("--endpoints", endpoints_, "Comma-separated etcd endpoints")
          ->delimiter(',')
          ->allow_extra_args(false)
          ->envname("ETCDCTL_ENDPOINTS"),
      add_file("--cacert", ca_cert_, "CA bundle for verifying server certificates",
               "ETCDCTL_CACERT"),
      add_file("--cert", cert_, "TLS client certificate", "ETCDCTL_CERT"),
      add_file("--key", key_, "TLS client key", "ETCDCTL_KEY"),
      app.add_flag("--insecure-skip-tls-verify", insecure_skip_tls_verify_,
                   "Skip server certificate verification (testing only)")
          ->envname("ETCDCTL_INSECURE_SKIP_TLS_VERIFY"),
      app.add_flag("--insecure-transport", insecure_transport_,
                   "Use plaintext for endpoints without a scheme, unless certificates are given; "
                   "=false forces TLS")
          ->envname("ETCDCTL_INSECURE_TRANSPORT"),
      app.add_option("--user", user_, "etcd user, as name:password or as name with --password")
          ->envname("ETCDCTL_USER"),
      app.add_option("--password", password_, "Password for --user")->envname("ETCDCTL_PASSWORD")};
}

std::string EndpointFlags::FindTyped() const {
  // parse_order() lists only flags from the command line, not those set through the environment.
  for (const CLI::Option* option : app_->parse_order()) {
    if (std::ranges::count(options_, option) > 0) return option->get_name();
  }
  return "";
}

setup::TargetFlags EndpointFlags::Read() const {
  setup::TargetFlags flags{.etcdctl = ParseConnection(), .explicit_flag = FindTyped()};
  if (!user_.empty()) flags.user = ParseUser();
  flags.has_endpoints = app_->count("--endpoints") > 0 || !GetVariable(kSrvVariable).empty();
  // A boolean flag at its default value does not count as a TLS setting.
  flags.has_tls = insecure_skip_tls_verify_ || !insecure_transport_ ||
                  app_->count("--cacert") + app_->count("--cert") + app_->count("--key") > 0;
  return flags;
}

Result<config::ClusterConfig> EndpointFlags::ParseConnection() const {
  config::ClusterConfig cluster;
  cluster.tls = {.ca_file = ca_cert_, .cert_file = cert_, .key_file = key_, .server_name = {}};
  WARDEN_RETURN_IF_ERROR(config::CheckTls(cluster.tls));
  if (insecure_skip_tls_verify_) {
    cluster.tls.insecure_skip_verify = true;
    cluster.tls.ca_file.clear();
  }
  // As in etcdctl, an endpoint without a scheme uses TLS if TLS files are given.
  const bool prefer_tls = !ca_cert_.empty() || !cert_.empty() || !insecure_transport_;
  std::vector<std::string> urls;
  for (const std::string& each : endpoints_) {
    if (!Trim(each).empty()) urls.emplace_back(Trim(each));
  }
  if (urls.empty() && app_->count("--endpoints") > 0) {
    return Status(Code::kInvalidArgument, "--endpoints is empty (is a variable not set?)",
                  "specify the endpoints, or omit the flag");
  }
  if (urls.empty() && !GetVariable(kSrvVariable).empty()) {
    return Status(Code::kInvalidArgument,
                  std::string(kSrvVariable) + " is set, but SRV records are not supported",
                  "give --endpoints");
  }
  if (urls.empty()) urls.emplace_back("127.0.0.1:2379");
  for (const std::string& url : urls) {
    const bool bare = url.find("://") == std::string::npos;
    Result<config::Endpoint> endpoint =
        config::ParseEndpoint(bare && prefer_tls ? "https://" + url : url);
    if (!endpoint.ok()) return std::move(endpoint).WithContext("--endpoints").error();
    cluster.endpoints.push_back(*std::move(endpoint));
  }
  return cluster;
}

Result<config::AuthConfig> EndpointFlags::ParseUser() const {
  const std::size_t colon = user_.find(':');
  const std::string password = colon == std::string::npos ? password_ : user_.substr(colon + 1);
  if (password.empty()) {
    return Status(Code::kInvalidArgument, "--user: the password is missing",
                  "write name:password, or add --password");
  }
  return config::AuthConfig{.username = user_.substr(0, colon),
                            .password = Secret::Literal(password)};
}

Result<config::ClusterConfig> EndpointFlags::Find(Console& console) const {
  WARDEN_ASSIGN_OR_RETURN(const auto target, ResolveTarget(Read(), "", SystemClock(), console));
  return target.cluster;
}

Result<setup::Target> ResolveTarget(const setup::TargetFlags& flags,
                                    const std::string& default_config, const Clock& clock,
                                    Console& console) {
  static PosixFiles files(PosixFiles::NewFiles::kOfCaller);  // a workload keeps a reference
  const setup::TargetEnvironment environment{
      .config_file = default_config,
      .is_from_variable = !GetVariable(setup::kConfigVariable).empty(),
      .is_terminal = ErrorsGoToTerminal()};
  const setup::Candidates candidates =
      setup::Discover(flags, environment, {.files = files, .clock = clock});
  const setup::Choice choice = setup::ChooseTarget(flags, environment, candidates);
  for (const Remedy& note : choice.notes) Note(console, note.Format(console.printer));
  return choice.target;
}

void AcceptEtcdctlFlags(CLI::App& app) {
  for (const char* name : {"--endpoints", "--cacert", "--cert", "--key", "--user", "--password",
                           "--command-timeout", "--dial-timeout", "--keepalive-time",
                           "--keepalive-timeout", "--max-recv-bytes", "--max-request-bytes"}) {
    if (app.get_option_no_throw(name) == nullptr) app.add_option(name)->group("");
  }
  for (const char* name : {"--debug", "--hex", "--insecure-discovery", "--insecure-skip-tls-verify",
                           "--insecure-transport"}) {
    if (app.get_option_no_throw(name) == nullptr) app.add_flag(name)->group("");
  }
}

}  // namespace warden::cli
