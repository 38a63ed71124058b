#include "exporter/offsite/local_remote.h"

#include <absl/strings/ascii.h>
#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "exporter/base/json.h"
#include "exporter/base/text.h"
#include "exporter/base/variables.h"
#include "exporter/offsite/rclone.h"
#include "exporter/offsite/url.h"

namespace warden::offsite {
namespace {

// Ends the search in remotes that refer to each other.
constexpr int kRemoteLookupsMax = 100;

// adapter: the `upstreams` of a union are "REMOTE[:ro|:nc|:writeback]", and those of `combine` are
// "DIR=REMOTE". They are separated by spaces, and quoted if they contain one.
std::vector<std::string> ListWritableUpstreams(std::string_view text, bool has_directories) {
  std::vector<std::string> upstreams(1);
  bool is_quoted = false;
  for (const char each : text) {
    if (each == '"') {
      is_quoted = !is_quoted;
    } else if (each == ' ' && !is_quoted) {
      upstreams.emplace_back();
    } else {
      upstreams.back() += each;
    }
  }
  std::erase_if(upstreams, [](const std::string& each) {
    return each.empty() || each.ends_with(":ro") || each.ends_with(":nc");
  });
  for (std::string& each : upstreams) {
    if (each.ends_with(":writeback")) each.erase(each.rfind(':'));
    if (has_directories) each.erase(0, each.find('=') + 1);
  }
  return upstreams;
}

std::string JoinRemotePath(const std::string& remote, const std::string& path) {
  return path.empty() ? remote : AsDirectory(remote) + path;
}

struct RcloneSections {
  const ParsedJson& file;
  Variables variables;

  // Variables override the file, and can define a remote without it.
  std::string FindOption(const std::string& name, std::string_view option) const {
    const auto variable =
        variables.find(absl::AsciiStrToUpper(fmt::format("rclone_config_{}_{}", name, option)));
    if (variable != variables.end()) return variable->second;
    const ParsedJson* section = FindField(file, name);
    return section == nullptr ? "" : FindString(*section, option).value_or("");
  }

  // Returns the remotes or paths in which "NAME:PATH" stores its files.
  std::vector<std::string> Unwrap(const std::string& remote) const {
    // ":local:PATH" specifies the type instead of a section, and options can follow a comma.
    const std::size_t colon = remote.find(':', 1);
    const std::string name = remote.substr(0, std::min(colon, remote.find(',')));
    const std::string path = colon == std::string::npos ? "" : remote.substr(colon + 1);
    const std::string type = name.starts_with(':') ? name.substr(1) : FindOption(name, "type");
    if (type == "local") return {path.starts_with('/') ? path : "./" + path};
    if (const std::string wrapped = FindOption(name, "remote"); !wrapped.empty())
      return {JoinRemotePath(wrapped, path)};
    std::vector<std::string> upstreams =
        ListWritableUpstreams(FindOption(name, "upstreams"), type == "combine");
    for (std::string& each : upstreams) each = JoinRemotePath(each, path);
    return upstreams;
  }
};

}  // namespace

Result<std::vector<Files::Path>> ListLocalDirectories(const config::DestinationConfig& destination,
                                                      const Deadline& deadline) {
  if (destination.remote.starts_with('/')) return std::vector<Files::Path>{destination.remote};
  std::vector<Files::Path> directories;
  if (IsUrl(destination.remote)) return directories;
  WARDEN_ASSIGN_OR_RETURN(const std::string text, MakeRclone(destination).DumpConfig(deadline));
  const Result<ParsedJson> file = ParseJson(text);
  // The parser's message could quote a secret.
  if (!file.ok()) return Status(Code::kUnknown, "`rclone config dump` did not print JSON");
  const RcloneSections sections{*file, destination.environment.value_or(CurrentVariables())};

  std::vector<std::string> remotes = {destination.remote};
  for (int lookups = 0; !remotes.empty(); ++lookups) {
    if (lookups == kRemoteLookupsMax)
      return Status(Code::kInvalidArgument, "the rclone remotes refer to each other in a loop");
    const std::string remote = std::move(remotes.back());
    remotes.pop_back();
    if (remote.find(':') < remote.find('/')) {
      std::ranges::move(sections.Unwrap(remote), std::back_inserter(remotes));
      continue;
    }
    std::error_code ignored;
    directories.push_back(std::filesystem::absolute(remote, ignored).lexically_normal());
  }
  return directories;
}

}  // namespace warden::offsite
