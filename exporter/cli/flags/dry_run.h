// Declares --dry-run, and prints the one-line result of simple commands.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "exporter/cli/output/output.h"
#include "exporter/snapshot/source.h"

namespace warden::cli {

class DryRunFlag {
 public:
  // `preview` is the help text for what a dry run does, such as "Find the backup".
  void Declare(CLI::App& app, const std::string& preview);
  bool given() const { return given_; }

  // Prints `done`, or "would" and `action` in a dry run. `json` must be an object, to which the
  // field "dry_run" is added.
  void Report(Console& console, Format format, const std::string& done, const std::string& action,
              Json json) const;
  // Prints which members' snapshots would be saved to `path`. Returns the exit code.
  int PreviewSnapshot(Console& console, Format format,
                      const Result<std::vector<snapshot::Source>>& sources, const std::string& path,
                      bool of_all_members) const;

 private:
  bool given_ = false;
};

}  // namespace warden::cli
