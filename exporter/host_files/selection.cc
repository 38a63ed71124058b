#include "exporter/host_files/selection.h"

#include <algorithm>

#include "exporter/datadir/data_directory.h"
#include "exporter/machine/settings_files.h"

namespace warden::host_files {

bool Selection::CanSee(const Files::Path& path) const {
  return visible.empty() || std::ranges::any_of(visible, [&](const Files::Path& mount) {
           return datadir::IsWithin(path.lexically_normal(), mount);
         });
}

bool Selection::MayExist(Files& files, const Files::Path& path) const {
  return !CanSee(path) || machine::MayExist(files, path);
}

void Selection::Skip(const Files::Path& path, const std::string& reason) {
  skipped.push_back(path.string() + " " + reason);
}

}  // namespace warden::host_files
