// YAML text -> Config. The seam below Load: text in memory, and a switch for what touches the disk.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/config/config.h"
#include "exporter/config/fields.h"

namespace warden::config {

// The only maker of ValidConfig. A value for one file.
class Loader {
 public:
  // `file` names the file in messages; relative paths are relative to its directory.
  // `text` stands for the content of the file, unless it is empty.
  explicit Loader(std::filesystem::path file, std::string text = {})
      : file_(std::move(file)), text_(std::move(text)) {}

  // Reads the file, and all that the configuration names. `warnings` is given a line for each value
  // that works and can hardly mean what it says.
  Result<ValidConfig> Load(std::vector<std::string>& warnings) const;

  // Checks the text alone: syntax, keys, values and how they go together. No file is opened.
  Status CheckText(std::string_view text) const;
  // Like CheckText, but returns the settings. For a process that cannot access the secrets.
  Result<Config> ParseText(std::string_view text) const;

 private:
  Reading MakeReading(bool check_files) const;

  std::filesystem::path file_;
  std::string text_;
};

// The path of every key there is, as in "clusters[].tls.ca_file".
std::vector<std::string> KnownKeys();

}  // namespace warden::config
