// Suggests what the user meant by an unknown command or flag. It never corrects the command line,
// because a wrong guess could change a cluster. Pure.
#pragma once

#include <CLI/App.hpp>
#include <string>

namespace warden::cli {

// Both return a hint, or an empty string if nothing is close. `app` is the last command that was
// recognized.
std::string SuggestForCommand(const CLI::App& app, const std::string& word);
std::string SuggestForFlag(const CLI::App& app, const std::string& flag);

}  // namespace warden::cli
