#include "tests/unit/tidy/modules.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

namespace warden::tidy {
namespace {

constexpr std::string_view kExporterFolder = "exporter/";
constexpr const char* kModuleList = "exporter/CMakeLists.txt";

// Returns "restore/run" for "exporter/restore/run/plan.cc", and "" for a file outside of a module.
std::string FolderOf(std::string_view path) {
  if (!path.starts_with(kExporterFolder)) return "";
  path.remove_prefix(kExporterFolder.size());
  const std::size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? "" : std::string(path.substr(0, slash));
}

std::string ModuleOfFolder(const std::string& folder) {
  return folder.substr(0, folder.find('/'));
}

}  // namespace

std::vector<Module> ParseModules(std::string_view cmake) {
  static const RE2 call(R"((?m)^warden_module\((\w+)([^()]*)\))");
  static const RE2 keyword("[A-Z]+");
  std::vector<Module> modules;
  re2::StringPiece rest(cmake.data(), cmake.size());
  for (std::string name, arguments; RE2::FindAndConsume(&rest, call, &name, &arguments);) {
    Module& added = modules.emplace_back(Module{.name = name});
    std::istringstream words(arguments);
    for (std::string word, section; words >> word;) {
      if (RE2::FullMatch(word, keyword)) {
        section = word;
      } else if (section == "LAYER") {
        added.layer = word;
      } else if (section == "USES") {
        added.uses.insert(word);
      }
    }
  }
  return modules;
}

Findings CheckLayers(std::span<const Module> modules, std::span<const std::string_view> layers) {
  Findings findings;
  std::map<std::string, std::ptrdiff_t> levels;
  for (const Module& each : modules) {
    const auto layer = std::find(layers.begin(), layers.end(), each.layer);
    if (layer == layers.end()) {
      findings.push_back({kModuleList, 1, each.name + " has no known LAYER"});
    }
    const std::ptrdiff_t level = layer - layers.begin();
    for (const std::string& used : each.uses) {
      const auto found = levels.find(used);
      if (found == levels.end()) {
        findings.push_back({kModuleList, 1, each.name + " must be declared after " + used});
      } else if (found->second > level) {
        findings.push_back({kModuleList, 1, each.name + " is in a lower layer than " + used});
      }
    }
    levels[each.name] = level;
  }
  return findings;
}

Findings CheckUses(std::span<const Module> modules, std::span<const Source> sources) {
  Findings findings;
  std::map<std::string, std::set<std::string>> declared;
  for (const Module& each : modules) declared[each.name] = each.uses;
  std::map<std::string, std::set<std::string>> unused = declared;
  std::set<std::pair<std::string, std::string>> include_edges;
  for (const Source& source : sources) {
    const std::string folder = FolderOf(source.path);
    if (folder.empty()) continue;
    const std::string own = ModuleOfFolder(folder);
    if (!declared.contains(own)) {
      findings.push_back({source.path, 1, own + " is not declared with warden_module"});
      continue;
    }
    for (const Include& include : FindIncludes(source)) {
      const std::string other_folder = FolderOf(include.path);
      if (!include.quoted || other_folder == folder) continue;
      const std::string other = ModuleOfFolder(other_folder);
      unused[own].erase(other);
      include_edges.emplace(folder, other_folder);
      if (other != own && !declared[own].contains(other)) {
        findings.push_back({source.path, include.line, "USES does not allow " + include.path});
      } else if (include_edges.contains({other_folder, folder})) {
        findings.push_back({source.path, include.line, other_folder + " includes this folder too"});
      }
    }
  }
  for (const auto& [name, others] : unused) {
    for (const std::string& other : others) {
      findings.push_back({kModuleList, 1, std::string(name).append(" does not include " + other)});
    }
  }
  return findings;
}

}  // namespace warden::tidy
