#include "exporter/doctor/tarball.h"

#include <fmt/core.h>

#include "exporter/base/tar.h"
#include "exporter/http/gzip.h"

namespace warden::doctor {

Result<std::string> MakeTarball(const std::string& directory,
                                const std::map<std::string, std::string>& files,
                                WallTime modified) {
  std::vector<TreeEntry> entries;
  entries.reserve(files.size());
  for (const auto& [name, content] : files) {
    entries.push_back(
        {.path = fmt::format("{}/{}", directory, name), .modified = modified, .content = content});
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string tar, WriteTar(entries));

  std::optional<std::string> packed = http::Gzip(tar);
  if (!packed) return Status(Code::kInternal, "cannot compress the archive");
  return *std::move(packed);
}

}  // namespace warden::doctor
