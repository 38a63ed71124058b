#include "exporter/doctor/running_daemon.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/config/endpoint.h"
#include "exporter/http/listen.h"
#include "exporter/http_client/client.h"

namespace warden::doctor {
namespace {

constexpr std::size_t kArgumentBytesMax = 1 << 16;
constexpr std::string_view kServiceArguments = "/etc/default/etcd-warden";

using Arguments = std::vector<std::string_view>;

// The first value of "--name=value" or "--name value".
std::optional<std::string> FindFlag(const Arguments& arguments, std::string_view name) {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i] == name && i + 1 < arguments.size()) return std::string(arguments[i + 1]);
    if (arguments[i].starts_with(std::string(name) + "="))
      return std::string(arguments[i].substr(name.size() + 1));
  }
  return std::nullopt;
}

DaemonFlags ParseDaemonFlags(const Arguments& arguments, const Files::Path& directory) {
  DaemonFlags flags;
  flags.listen_address = FindFlag(arguments, "--web.listen-address").value_or(flags.listen_address);
  if (const auto file = FindFlag(arguments, "--web.config.file"))
    flags.web_config_file = directory / *file;
  const std::string url = FindFlag(arguments, "--web.external-url").value_or("");
  const std::size_t path = std::min(url.find('/', url.find("//") + 2), url.size());
  flags.route_prefix = FindFlag(arguments, "--web.route-prefix").value_or(url.substr(path));
  if (flags.route_prefix.ends_with('/')) flags.route_prefix.pop_back();
  if (!flags.route_prefix.empty() && !flags.route_prefix.starts_with('/'))
    flags.route_prefix.insert(0, "/");
  return flags;
}

bool IsSameFile(Files& files, const Files::Path& one, const Files::Path& other) {
  if (one == other) return true;
  const auto first = files.Open(one);
  const auto second = files.Open(other);
  if (!first.ok() || !second.ok()) return false;
  const Result<FileState> state = (*first)->State();
  const Result<FileState> other_state = (*second)->State();
  return state.ok() && other_state.ok() && *state == *other_state;
}

std::optional<DaemonFlags> ReadServiceFlags(Files& files) {
  Result<std::string> text = files.ReadAll(kServiceArguments, kArgumentBytesMax);
  if (!text.ok()) return std::nullopt;
  std::erase_if(*text, [](char each) { return each == '"' || each == '\''; });
  Arguments arguments;
  for (const std::string_view line : Split(*text, '\n')) {
    if (line.starts_with("ARGS=")) arguments = Split(Trim(line.substr(5)), ' ');
  }
  DaemonFlags flags = ParseDaemonFlags(arguments, "/");
  flags.has_installed_config = true;
  return flags;
}

Files::Path ReadCredentialsDirectory(Files& files, const Files::Path& process) {
  const Result<std::string> variables = files.ReadAll(process / "environ", kArgumentBytesMax);
  if (!variables.ok()) return {};
  return FindFlag(Split(*variables, '\0'), "CREDENTIALS_DIRECTORY").value_or("");
}

std::optional<Finding> ParseDaemonFinding(const ParsedJson& json) {
  const auto text_of = [&](std::string_view key) {
    const ParsedJson* field = FindField(json, key);
    return field != nullptr && field->is_string() ? field->get<std::string>() : std::string();
  };
  const std::string weight = text_of("weight");
  Finding finding{.severity = weight == "critical" ? Severity::kError : Severity::kWarning,
                  .found = text_of("text"),
                  .advice = text_of("advice"),
                  .alert = text_of("alert"),
                  .member = text_of("member"),
                  .peer = text_of("peer")};
  const std::string cause = text_of("cause");
  for (int i = 0; i < kCauseCount; ++i) {
    if (CauseName(static_cast<Cause>(i)) == cause) finding.cause = static_cast<Cause>(i);
  }
  if (const Result<WallTime> since = ParseTime(text_of("since")); since.ok())
    finding.since = *since;
  if (finding.cause == Cause::kNone || (weight != "critical" && weight != "warning"))
    return std::nullopt;
  return finding;
}

Result<Findings> ParseDaemonFindings(std::string_view body) {
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseJson(body));
  const ParsedJson* clusters = FindField(json, "clusters");
  const bool has_one = clusters != nullptr && clusters->is_array() && clusters->size() == 1;
  const ParsedJson* listed = has_one ? FindField(clusters->front(), "findings") : nullptr;
  if (listed == nullptr || !listed->is_array())
    return Status(Code::kUnknown, "its answer has no findings");
  Findings findings;
  for (const ParsedJson& each : *listed) {
    if (std::optional<Finding> finding = ParseDaemonFinding(each))
      findings.push_back(*std::move(finding));
  }
  return findings;
}

}  // namespace

std::optional<DaemonFlags> FindDaemon(Files& files, const Files::Path& config_file,
                                      bool is_installed_config) {
  if (config_file.empty()) return std::nullopt;
  const Result<std::vector<DirectoryEntry>> processes = files.List("/proc");
  for (const DirectoryEntry& entry :
       processes.ok() ? std::span(*processes) : std::span<const DirectoryEntry>()) {
    if (!ParseNumber<int>(entry.name)) continue;
    const Files::Path process = Files::Path("/proc") / entry.name;
    const Result<std::string> line = files.ReadAll(process / "cmdline", kArgumentBytesMax);
    const Arguments arguments = line.ok() ? Split(*line, '\0') : Arguments();
    if (arguments.size() < 2 || arguments[1] != "serve") continue;
    const std::optional<std::string> file = FindFlag(arguments, "--config.file");
    const bool is_ours = file ? IsSameFile(files, process / "cwd" / *file, config_file)
                              : is_installed_config && arguments[0].ends_with("etcd-warden");
    if (!is_ours) continue;
    DaemonFlags flags = ParseDaemonFlags(arguments, process / "cwd");
    flags.credentials_directory = ReadCredentialsDirectory(files, process);
    flags.has_installed_config = is_installed_config;
    return flags;
  }
  return is_installed_config ? ReadServiceFlags(files) : std::nullopt;
}

Result<std::string> FetchFromDaemon(const DaemonFlags& daemon, const std::string& target,
                                    const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const http::ListenAddress address,
                          http::ParseListenAddress(daemon.listen_address));
  const bool everywhere = address.host.empty() || address.host == "0.0.0.0" || address.host == "::";
  const std::string host = config::Format({.host = everywhere ? "127.0.0.1" : address.host,
                                           .port = static_cast<std::uint16_t>(address.port)});
  const SystemClock clock;
  http_client::Client client({.insecure_skip_verify = true}, clock);
  // The user may not be able to read the web configuration, which says whether TLS is on.
  if (!daemon.web_config_file.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const config::Endpoint secure,
                            config::ParseEndpoint("https://" + host));
    http_client::Response response = client.Get(secure, daemon.route_prefix + target, deadline);
    if (!response.has_handshake_failed) return std::move(response.body);
  }
  WARDEN_ASSIGN_OR_RETURN(const config::Endpoint plain, config::ParseEndpoint("http://" + host));
  return client.Get(plain, daemon.route_prefix + target, deadline).body;
}

Result<Findings> AskDaemon(const std::optional<DaemonFlags>& daemon, const std::string& cluster,
                           const Deadline& deadline) {
  const std::string unseen = "hashes, restarts, leaks and slow trends are not checked, because ";
  if (!daemon)
    return Status(Code::kNotFound, unseen + "no daemon with this configuration was found here");
  const Result<std::string> body =
      FetchFromDaemon(*daemon, "/api/v1/status?cluster=" + cluster, deadline);
  Result<Findings> findings = body.ok() ? ParseDaemonFindings(*body) : body.error();
  if (findings.ok()) return findings;
  const bool wants_login = findings.error().code() == Code::kUnauthenticated;
  return Status(findings.error().code(),
                unseen + "the daemon at " + daemon->listen_address +
                    (wants_login ? " wants a login; open its status page"
                                 : " cannot be asked: " + findings.error().message()));
}

}  // namespace warden::doctor
