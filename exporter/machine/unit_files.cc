#include "exporter/machine/unit_files.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "exporter/machine/unit_syntax.h"

namespace warden::machine {
namespace {

// In order of precedence, highest first.
constexpr std::array<std::string_view, 11> kUnitDirectories = {
    "/etc/systemd/system.control",  "/run/systemd/system.control",   "/run/systemd/transient",
    "/run/systemd/generator.early", "/etc/systemd/system",           "/run/systemd/system",
    "/run/systemd/generator",       "/usr/local/lib/systemd/system", "/usr/lib/systemd/system",
    "/lib/systemd/system",          "/run/systemd/generator.late"};
constexpr std::string_view kService = ".service";

struct UnitTree {
  std::map<std::string, Files::Path> units;
  std::vector<Files::Path> drop_in_directories;  // highest precedence first
  std::set<std::string> instances;
};

Result<UnitTree> ListUnitTree(const SettingsFiles& files) {
  UnitTree tree;
  for (const Files::Path directory : kUnitDirectories) {
    WARDEN_ASSIGN_OR_RETURN(const auto names, files.List(directory));
    for (const std::string& name : names) {
      if (name.ends_with(kService)) tree.units.emplace(name, directory / name);
      if (name.ends_with(".d")) {
        tree.drop_in_directories.push_back(directory / name);
        tree.instances.insert(name.substr(0, name.size() - 2));
      }
      if (!name.ends_with(".wants") && !name.ends_with(".requires")) continue;
      const auto wanted = files.List(directory / name).IgnoreError("a lone template is unknown");
      if (wanted) tree.instances.insert(wanted->begin(), wanted->end());
    }
  }
  return tree;
}

// Drop-ins for "a-b@c.service" are in directories named after the unit, "a-b@.service",
// "a-.service" and "service". More specific names take precedence.
Result<std::vector<Files::Path>> AddDropIns(const SettingsFiles& files, const UnitTree& tree,
                                            const std::string& unit, const Files::Path& file) {
  std::vector<std::string> names = {unit, TemplateOf(unit)};
  for (std::size_t end = std::min(unit.find('@'), unit.size()); end > 1; --end) {
    if (unit[end - 1] == '-') names.push_back(unit.substr(0, end) + std::string(kService));
  }
  names.emplace_back("service");
  std::map<std::string, Files::Path> drop_ins;
  for (const std::string& name : names) {
    for (const Files::Path& directory : tree.drop_in_directories) {
      if (directory.filename() != name + ".d") continue;
      WARDEN_ASSIGN_OR_RETURN(const auto parts, files.List(directory, ".conf"));
      for (const std::string& part : parts) drop_ins.emplace(part, directory / part);
    }
  }
  std::vector<Files::Path> paths = {file};
  for (const auto& [part, path] : drop_ins) paths.push_back(path);
  return paths;
}

// Whether the file is a link to a service with another name, or names itself as an alias.
bool IsAlias(const SettingsFiles& files, const UnitTree& tree, const Files::Path& file) {
  const std::string name = file.filename().string();
  const std::string target = FollowLinks(files.files(), file).filename().string();
  if (target != name && target != TemplateOf(name) && tree.units.contains(target)) return true;
  const Result<std::string> text = files.Read(file);
  return text.ok() && std::ranges::any_of(ReadSection(*text, "[Install]"), [&](const auto& each) {
           return each.first == "Alias" && std::ranges::count(SplitWords(each.second), name) > 0;
         });
}

}  // namespace

std::string TemplateOf(const std::string& unit) {
  const std::size_t at = unit.find('@');
  return at == std::string::npos ? "" : unit.substr(0, at + 1) + std::string(kService);
}

Result<UnitFiles> FindUnitFiles(const SettingsFiles& files) {
  WARDEN_ASSIGN_OR_RETURN(const UnitTree tree, ListUnitTree(files));
  UnitFiles found;
  for (const auto& [name, file] : tree.units) {
    if (!IsAlias(files, tree, file)) found.emplace(name, AddDropIns(files, tree, name, file));
  }
  for (const std::string& name : tree.instances) {
    const auto base = tree.units.find(TemplateOf(name));
    if (!name.ends_with(kService) || base == tree.units.end()) continue;
    found.emplace(name, AddDropIns(files, tree, name, base->second));
  }
  return found;
}

}  // namespace warden::machine
