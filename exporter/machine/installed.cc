#include "exporter/machine/installed.h"

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/base/host.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/machine/manifests.h"
#include "exporter/machine/openshift.h"
#include "exporter/machine/processes.h"
#include "exporter/machine/services.h"

namespace warden::machine {
namespace {

using Path = Files::Path;

constexpr std::size_t kAccountsBytesMax = std::size_t{64} << 20;

// The running etcd of a service tells what the files do not, and refutes what they tell wrongly.
void CompareWithProcess(InstalledEtcd running, InstalledEtcd& service) {
  const bool is_same = running.data_dir == service.data_dir && running.wal_dir == service.wal_dir &&
                       running.name == service.name;
  if (service.unknown.empty() && is_same) return;
  running.unknown = service.unknown.empty()
                        ? "the running etcd's name or directories differ from its settings"
                        : service.unknown;
  if (service.unknown.empty()) running.edited = std::make_shared<InstalledEtcd>(service);
  running.source = service.source;
  running.runner = service.runner;
  running.is_hint = false;
  service = std::move(running);
}

void AddProcess(EtcdProcess process, std::vector<InstalledEtcd>& found) {
  const InstalledEtcd& etcd = process.etcd;
  // A distribution computes these settings at each start. The process has its database open.
  for (InstalledEtcd& managed : found) {
    if (managed.distribution.empty() || managed.data_dir != etcd.data_dir) continue;
    managed.name = etcd.name;
    managed.peer_urls = etcd.peer_urls;
    managed.client_urls = etcd.client_urls;
    return;
  }
  const auto service = std::ranges::find(found, process.unit, &InstalledEtcd::source);
  if (service != found.end() && !etcd.data_dir.empty()) {
    CompareWithProcess(std::move(process.etcd), *service);
    return;
  }
  const bool is_listed = std::ranges::any_of(found, [&](const InstalledEtcd& other) {
    return etcd.data_dir.empty() ? other.peer_urls == etcd.peer_urls
                                 : other.data_dir == etcd.data_dir;
  });
  const bool tells_nothing = etcd.data_dir.empty() && etcd.peer_urls.empty();
  if (!is_listed && !tells_nothing) found.push_back(std::move(process.etcd));
}

// Finds the numbers of a name or of a number in a file such as /etc/passwd.
// Empty: there is no such entry.
Result<std::vector<std::uint32_t>> FindNumbers(Files& files, const Path& file,
                                               std::string_view name) {
  WARDEN_ASSIGN_OR_RETURN(const auto read, IfPresent(files.ReadAll(file, kAccountsBytesMax)));
  const std::string text = read.value_or("");
  for (const std::string_view line : Split(text, '\n')) {
    const std::vector<std::string_view> fields = Split(line, ':');
    if (fields.size() < 3 || (fields[0] != name && fields[2] != name)) continue;
    std::vector<std::uint32_t> numbers;
    for (const std::size_t at : {std::size_t{2}, std::size_t{3}}) {
      if (at < fields.size()) numbers.push_back(ParseNumber<std::uint32_t>(fields[at]).value_or(0));
    }
    return numbers;
  }
  return std::vector<std::uint32_t>();
}

}  // namespace

std::string_view RunnerName(Runner runner) {
  constexpr std::array<std::string_view, 4> kNames = {"service", "static-pod", "workload",
                                                      "process"};
  return kNames.at(static_cast<std::size_t>(runner));
}

Result<std::optional<FileOwner>> FindAccount(Files& files, const std::string& user,
                                             const std::string& group) {
  std::optional<FileOwner> owner;
  WARDEN_ASSIGN_OR_RETURN(const auto user_ids, FindNumbers(files, "/etc/passwd", user));
  if (!user_ids.empty()) {
    owner = {.user = user_ids.front(), .group = user_ids.back()};
  } else if (const auto number = ParseNumber<std::uint32_t>(user)) {
    owner = {.user = *number, .group = *number};
  } else if (user == "root") {
    owner.emplace();
  }
  if (!owner || group.empty()) return owner;
  WARDEN_ASSIGN_OR_RETURN(const auto group_ids, FindNumbers(files, "/etc/group", group));
  if (!group_ids.empty()) {
    owner->group = group_ids.front();
  } else if (const auto number = ParseNumber<std::uint32_t>(group)) {
    owner->group = *number;
  }
  return owner;
}

Result<FileOwner> FindContainerAccount(Files& files, const std::string& account) {
  const std::size_t colon = account.find(':');
  const std::string user = colon == 0 ? "0" : account.substr(0, colon);
  std::string group = colon == std::string::npos ? "" : account.substr(colon + 1);
  // The engines put a user without a passwd entry into the root group.
  WARDEN_ASSIGN_OR_RETURN(const auto listed, FindNumbers(files, "/etc/passwd", user));
  if (listed.empty() && group.empty()) group = "0";

  WARDEN_ASSIGN_OR_RETURN(const auto owner, FindAccount(files, user, group));
  if (owner) return *owner;
  return Status(Code::kNotFound, "the image has no user " + user,
                "give the container a numeric user");
}

InstalledOptions ThisMachine() {
  return {.host = HostName(), .ask_systemd = AskSystemd};
}

Result<std::vector<InstalledEtcd>> FindInstalled(Files& files, const InstalledOptions& options) {
  const SettingsFiles settings(files, options.edited);
  WARDEN_ASSIGN_OR_RETURN(auto found, FindStaticPods(settings, options));
  if (auto etcd = FindOpenShift(settings)) found.push_back(*std::move(etcd));
  WARDEN_ASSIGN_OR_RETURN(auto services, FindServices(settings, options));
  for (InstalledEtcd& service : services) {
    const bool is_listed =
        std::ranges::count(found, service.data_dir, &InstalledEtcd::data_dir) > 0;
    if (!is_listed || service.data_dir.empty()) found.push_back(std::move(service));
  }
  WARDEN_ASSIGN_OR_RETURN(auto processes, FindProcesses(settings));
  // A distribution derives the member's name from the host's, and may not have stored it yet.
  for (InstalledEtcd& etcd : found) {
    if (!etcd.distribution.empty() && etcd.name.empty()) etcd.name = options.host;
  }
  for (EtcdProcess& process : processes) AddProcess(std::move(process), found);
  return found;
}

}  // namespace warden::machine
