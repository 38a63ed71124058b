// What a shell may offer for the word that is being typed, read off the command line's own tree, so
// that a command or a flag that is added is offered without anything else being written.
#pragma once

#include <CLI/App.hpp>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace warden::cli {

struct Offer {
  std::string word;
  std::string description;  // one line; may be empty
};

enum class Paths { kNone, kFiles, kDirectories };

// Values that are not part of the command tree.
enum class ValueKind { kBackup, kCluster, kDestination, kMember, kTopic };

struct ValueQuery {
  ValueKind kind;
  std::string typed;                         // the start of the value
  std::map<std::string, std::string> flags;  // those on the line that have a value, by long name
};
using ValueSource = std::function<std::vector<Offer>(const ValueQuery&)>;

struct Completion {
  std::vector<Offer> offers;   // each starts with the word that is being typed
  Paths paths = Paths::kNone;  // what the shell may offer besides, from the disk
};

// `words`: what stands behind the program's name, and last the word that is being typed, which may
// be empty. Nothing is offered behind a command that does not exist. Pure.
//
// What an option's value may be is taken from the name of its type: FILE, SNAPSHOT, PATH and DIR
// are on the disk, words in lower case are offered ("table|json"), everything else is up to the
// user. `source`, if given, supplies the values of each ValueKind.
Completion Complete(const CLI::App& root, std::span<const std::string> words,
                    const ValueSource& source = nullptr);

}  // namespace warden::cli
