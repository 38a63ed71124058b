// The flag --dry-run, and the one line with which small commands end.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "exporter/cli/output/output.h"
#include "exporter/snapshot/source.h"

namespace warden::cli {

class DryRunFlag {
 public:
  // `preview` is what the command does with the flag: "Find the backup".
  void Declare(CLI::App& app, const std::string& preview);
  bool given() const { return given_; }

  // Prints `done`, or in a dry run what the command would do: `action` continues "would". `json`
  // is an object, which gets the field "dry_run".
  void Report(Console& console, Format format, const std::string& done, const std::string& action,
              Json json) const;
  // Prints from which member a snapshot would be saved into `place`; returns the exit code.
  int PreviewSnapshot(Console& console, Format format,
                      const Result<std::vector<snapshot::Source>>& sources,
                      const std::string& place, bool of_all_members) const;

 private:
  bool given_ = false;
};

}  // namespace warden::cli
