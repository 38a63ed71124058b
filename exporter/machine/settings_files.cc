#include "exporter/machine/settings_files.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/base/text.h"

namespace warden::machine {

Result<std::string> SettingsFiles::Read(const Files::Path& path) const {
  constexpr std::size_t kBytesMax = std::size_t{1} << 20;
  if (const auto edited = edited_.find(path); edited != edited_.end()) return edited->second;
  if (FollowLinks(files_, path) == "/dev/null") return std::string();
  return files_.ReadAll(path, kBytesMax);
}

Result<std::vector<std::string>> SettingsFiles::List(const Files::Path& directory,
                                                     std::string_view suffix) const {
  std::vector<std::string> names;
  const auto entries = files_.List(directory);
  if (entries.status().code() == Code::kNotFound) return names;
  if (!entries.ok()) return entries.error();
  for (const DirectoryEntry& entry : *entries) {
    if (entry.name.ends_with(suffix)) names.push_back(entry.name);
  }
  std::ranges::sort(names);
  return names;
}

Result<std::vector<Files::Path>> SettingsFiles::Match(const Files::Path& pattern) const {
  std::vector<Files::Path> paths(1);
  for (const Files::Path& part : pattern) {
    if (part.string().find_first_of("*?[") == std::string::npos) {
      for (Files::Path& path : paths) path /= part;
      continue;
    }
    for (const Files::Path& directory : std::exchange(paths, {})) {
      WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> names, List(directory));
      for (const std::string& name : names) {
        if (::fnmatch(part.c_str(), name.c_str(), FNM_PERIOD) == 0)
          paths.push_back(directory / name);
      }
    }
  }
  return paths;
}

std::string SettingsFiles::ReadScript(const Files::Path& program) const {
  if (!program.is_absolute()) return "";
  const auto file = files_.Open(program);
  std::array<std::byte, 2> start{};
  if (!file.ok() || !(*file)->ReadAt(0, start).ok() || AsText(start) != "#!") return "";
  const Result<std::string> text = Read(program);
  return text.ok() ? *text : "#!";
}

}  // namespace warden::machine
