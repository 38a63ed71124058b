// Turns the words of a command line into the one spelling that the commands declare.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/config/time_zone.h"

namespace warden::cli {

struct CommandLine {
  std::vector<std::string> words;
  std::vector<std::string> notes;  // for the user: how a time was understood
};

// Moves the command before its flags, replaces aliases, and writes times in RFC 3339.
// kInvalidArgument: a time cannot be understood.
Result<CommandLine> Normalize(const CLI::App& root, std::vector<std::string> words, WallTime now,
                              const Result<config::TimeZone>& zone);

// The group with this name in the singular or the plural, such as `backup` for "backups"; or null.
const CLI::App* FindCommandGroup(const CLI::App& root, const std::string& word);

}  // namespace warden::cli
