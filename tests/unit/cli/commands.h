// Runs commands on a catalogue that has a destination.
#pragma once

#include <sstream>
#include <string>
#include <vector>

#include "exporter/cli/command.h"
#include "tests/unit/offsite/copies.h"

namespace warden::cli {

class CommandTest : public offsite::CopiesTest {
 protected:
  struct Output {
    int exit_code;
    std::string out;
    std::string err;
  };

  CommandTest() { Configure(true); }

  void Configure(bool has_destination) {
    const std::string destinations =
        ", destinations: [{name: far, compression: zstd, remote: " + destination_.remote + "}]";
    config_ = dir_.Write("warden.yaml",
                         "clusters: [{name: prod, endpoints: ['http://127.0.0.1:1'], "
                         "backup: {directory: backups" +
                             (has_destination ? destinations : "") + "}}]\n");
  }
  // `words` are a command of the catalogue.
  Output Run(std::vector<std::string> words) const {
    Program program;
    words.push_back("--config.file=" + config_.string());
    program.Parse(std::move(words));
    std::ostringstream out;
    std::ostringstream err;
    Console console{.out = out, .err = err};
    const int exit_code = program.RunChosen(console);
    return {exit_code, out.str(), err.str()};
  }
  // Cuts the snapshot of a backup short.
  void Truncate(const backup::Manifest& backup) const {
    std::filesystem::resize_file(source_.directory / backup.file, 100);
  }
  void Change(const std::string& id, const std::function<void(backup::Manifest&)>& change) {
    ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, id, change).ok());
  }

  std::filesystem::path config_;
};

}  // namespace warden::cli
