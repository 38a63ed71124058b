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
// The same for an unknown command and the word after it, such as `get members` or `leader move`.
std::string SuggestForWords(const CLI::App& root, const std::string& first,
                            const std::string& second);
// Explains how to do a task that has no command of its own, such as "compact" or "backup jobs".
// Returns an empty string for other words.
std::string AdviseOnTask(const std::string& typed);

}  // namespace warden::cli
