// Checks the layering of the source tree: which module may include which.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tests/unit/tidy/rules.h"

namespace warden::tidy {

struct Module {
  std::string name;  // the folder below exporter/
  std::string layer;
  std::set<std::string> uses;
};

// Reads the calls of warden_module in exporter/CMakeLists.txt, in their order.
std::vector<Module> ParseModules(std::string_view cmake);

// A module may use only modules that are declared before it and are not in a higher layer. So no
// two modules can use each other. `layers` begins with the lowest layer.
Findings CheckLayers(std::span<const Module> modules, std::span<const std::string_view> layers);

// The sources of each module must include exactly the modules that it names, and no two folders
// within a module may include each other.
Findings CheckUses(std::span<const Module> modules, std::span<const Source> sources);

}  // namespace warden::tidy
