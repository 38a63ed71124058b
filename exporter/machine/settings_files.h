// Reads a host's configuration files. An unreadable file is an error and never an empty text,
// because missing settings would look like the defaults.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::machine {

// In-memory overrides of file contents, so that an edit can be tested without writing it.
using EditedTexts = std::map<Files::Path, std::string>;

class SettingsFiles {
 public:
  // Both arguments outlive the object.
  SettingsFiles(Files& files, const EditedTexts& edited) : files_(files), edited_(edited) {}

  Files& files() const { return files_; }
  // A link to /dev/null, with which systemd masks a file, gives an empty text.
  Result<std::string> Read(const Files::Path& path) const;
  // The sorted names that end with `suffix`. A missing directory has none.
  Result<std::vector<std::string>> List(const Files::Path& directory,
                                        std::string_view suffix = "") const;
  // Expands a shell glob, in sorted order. Components without wildcards need not exist.
  Result<std::vector<Files::Path>> Match(const Files::Path& pattern) const;
  // Returns the text of a file that begins with "#!", or "" for binaries and unreadable files.
  std::string ReadScript(const Files::Path& program) const;

 private:
  Files& files_;
  const EditedTexts& edited_;
};

// True unless the path is known to be absent, for callers that go on to read it.
inline bool MayExist(Files& files, const Files::Path& path) {
  return Exists(files, path).IgnoreError("reading it reports the error").value_or(true);
}

// The error for settings that could not be interpreted completely.
inline Status NotUnderstood(std::string reason, Remedy remedy = {}) {
  return {Code::kUnknown, std::move(reason), std::move(remedy)};
}

}  // namespace warden::machine
