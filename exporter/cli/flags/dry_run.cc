#include "exporter/cli/flags/dry_run.h"

#include <utility>
#include <vector>

#include "exporter/base/text.h"

namespace warden::cli {

void DryRunFlag::Declare(CLI::App& app, const std::string& preview) {
  app.add_flag("--dry-run", given_, preview + "; change nothing");
}

void DryRunFlag::Report(Console& console, Format format, const std::string& done,
                        const std::string& action, Json json) const {
  json["dry_run"] = given_;
  PrintLine(console, format, given_ ? "dry run: would " + action : done, json);
}

int DryRunFlag::PreviewSnapshot(Console& console, Format format,
                                const Result<std::vector<snapshot::Source>>& sources,
                                const std::string& path, bool of_all_members) const {
  if (!sources.ok()) return Fail(console, kFailed, sources.error());
  std::vector<std::string> urls;
  for (const snapshot::Source& source : *sources) {
    if (urls.empty() || of_all_members) urls.push_back(source.endpoint.url);
  }
  Report(console, format, "", "save a snapshot of " + Join(urls, ", ") + " to " + path,
         {{"endpoints", urls}, {"path", path}});
  return kSuccess;
}

}  // namespace warden::cli
