#include "exporter/offsite/preflight.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/offsite/copy.h"
#include "exporter/offsite/pack.h"
#include "exporter/offsite/rclone.h"
#include "exporter/offsite/url.h"

namespace warden::offsite {
namespace {

// `lsjson --stat` was added in rclone 1.57.
constexpr int kRcloneMinorMin = 57;
// An empty database of etcd has 20 KB: with less it takes longer than a copy may.
constexpr std::uint64_t kBandwidthMin = 1024;

// Empty unless rclone is broken or known to be too old.
std::string CheckRcloneVersion(const config::DestinationConfig& destination,
                               const Deadline& deadline) {
  const Result<std::string> version = MakeRclone(destination).Version(deadline);
  if (!version.ok()) return version.error().message();
  const std::vector<std::string_view> parts = Split(*version, '.');  // "rclone v1.53.3-DEV"
  if (parts.size() < 2 || parts[0] != "rclone v1") return "";
  if (ParseNumber<int>(parts[1]).value_or(kRcloneMinorMin) >= kRcloneMinorMin) return "";
  return ToSingleLine(*version, 64) + " is too old; install 1.60 or later";
}

// Empty if the remote is known.
std::string CheckRemoteIsKnown(const config::DestinationConfig& destination,
                               const Deadline& deadline) {
  const std::string name = RemoteName(destination.remote);
  if (name.empty() || (IsUrl(destination.remote) && destination.rclone_config.empty())) return "";
  const auto known = MakeRclone(destination).ListRemotes(deadline);
  if (!known.ok()) return known.error().message();
  if (std::ranges::find(*known, name) != known->end()) return "";
  return "remote " + name + " is not in " +
         (destination.rclone_config.empty() ? "rclone's configuration"
                                            : destination.rclone_config.string());
}

// Whether the section of that name keeps a token that rclone renews by itself.
bool HasRenewedToken(std::string_view configuration, const std::string& section) {
  bool inside = false;
  for (const std::string_view line : Split(configuration, '\n')) {
    const std::string_view text = Trim(line);
    if (text.starts_with('[')) inside = text == "[" + section + "]";
    const std::string_view key = Trim(text.substr(0, text.find('=')));
    if (inside && (key == "token" || key == "client_refresh_token")) return true;
  }
  return false;
}

// Calls `add` with the place of each destination in the configuration.
template <typename Add>
void ForEachDestination(const std::vector<config::ClusterConfig>& clusters, Add add) {
  for (std::size_t i = 0; i < clusters.size(); ++i) {
    if (!clusters[i].backup) continue;
    const std::vector<config::DestinationConfig>& all = clusters[i].backup->destinations;
    for (std::size_t j = 0; j < all.size(); ++j) {
      add(all[j],
          "clusters[" + std::to_string(i) + "].backup.destinations[" + std::to_string(j) + "]: ");
    }
  }
}

// Asks age about each recipient, and about the file of recipients.
std::vector<std::string> FindBadRecipients(const config::DestinationConfig& destination,
                                           const Deadline& deadline) {
  const Status together = CheckRecipients(PackOptionsOf(destination), deadline);
  if (together.ok()) return {};
  // A slow host says nothing about the keys.
  if (together.code() == Code::kDeadlineExceeded || together.code() == Code::kCancelled)
    return {"age did not finish in time, so the recipients were not checked"};
  std::vector<std::string> bad;
  for (const std::string& recipient : destination.age_recipients) {
    const Status taken = CheckRecipients({.age_recipients = {recipient}}, deadline);
    if (taken.ok()) continue;
    bad.push_back("age_recipients: \"" + ToSingleLine(recipient, 128) +
                  "\" is not a valid recipient (" + taken.message() + "); copy the whole key");
  }
  const Files::Path& file = destination.age_recipients_file;
  const Status taken =
      file.empty() ? Status() : CheckRecipients({.age_recipients_file = file}, deadline);
  if (!taken.ok()) {
    bad.push_back("age_recipients_file: " + taken.message() +
                  "; write one public key per line, and comments on lines that begin with #");
  }
  if (bad.empty()) {
    bad.push_back("the age recipients cannot be combined (" + together.message() +
                  "); use recipients of one kind");
  }
  return bad;
}

}  // namespace

std::vector<std::string> FindNeeds(const std::vector<config::ClusterConfig>& clusters,
                                   const Deadline& deadline) {
  constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;
  std::vector<std::string> needs;
  ForEachDestination(clusters, [&](const config::DestinationConfig& each, std::string where) {
    const std::string name = RemoteName(each.remote);
    if (name.empty()) return;
    const Result<Files::Path> file = each.rclone_config.empty()
                                         ? Rclone::DefaultConfig(deadline)
                                         : Result<Files::Path>(each.rclone_config);
    if (!file.ok()) return file.error().IgnoreError("FindObstacles reports a broken rclone");
    const auto text =
        PosixFiles().ReadAll(*file, kFileBytesMax).IgnoreError("FindObstacles reports the remote");
    if (!text || !HasRenewedToken(*text, name)) return;
    needs.push_back(std::move(where) + "rclone renews the token of " + name + " in " +
                    file->string() +
                    ": the user that runs `serve` must be able to write to this file and to its "
                    "directory (with the packaged systemd unit, below /var/lib/etcd-warden)");
  });
  return needs;
}

std::vector<std::string> FindObstacles(const config::DestinationConfig& destination,
                                       const Deadline& deadline) {
  std::vector<std::string> obstacles;
  const Variables variables = destination.environment.value_or(CurrentVariables());
  const std::string path = destination.environment ? "the service's PATH" : "PATH";
  if (!FindProgramIn(variables, "rclone")) {
    obstacles.push_back("rclone is not installed, or not in " + path);
  } else if (std::string old = CheckRcloneVersion(destination, deadline); !old.empty()) {
    obstacles.push_back(std::move(old));
  } else if (std::string unknown = CheckRemoteIsKnown(destination, deadline); !unknown.empty()) {
    obstacles.push_back(std::move(unknown));
  }
  if (destination.encrypts() && !FindProgramIn(variables, "age")) {
    obstacles.push_back("age is not installed, or not in " + path);
  } else if (destination.encrypts()) {
    std::ranges::move(FindBadRecipients(destination, deadline), std::back_inserter(obstacles));
  }
  if (destination.bandwidth_limit > 0 && destination.bandwidth_limit < kBandwidthMin) {
    const std::string limit = std::to_string(destination.bandwidth_limit);
    obstacles.push_back("bandwidth_limit: " + limit +
                        " bytes per second is too slow for any copy; write a unit, as in " + limit +
                        "MiB");
  }
  return obstacles;
}

std::vector<std::string> FindObstacles(const std::vector<config::ClusterConfig>& clusters,
                                       const Deadline& deadline) {
  std::vector<std::string> obstacles;
  ForEachDestination(clusters,
                     [&](const config::DestinationConfig& each, const std::string& where) {
                       for (const std::string& obstacle : FindObstacles(each, deadline)) {
                         obstacles.push_back(where + obstacle);
                       }
                     });
  return obstacles;
}

}  // namespace warden::offsite
