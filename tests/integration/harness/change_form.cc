// Compresses or offloads one backup, so that a test need not fill a disk to make the daemon do it.
//
//   change_form CONFIG compressed|off-site ID
#include <iostream>
#include <string>
#include <vector>

#include "exporter/backup/compress.h"
#include "exporter/config/loader.h"
#include "exporter/offsite/offload.h"

namespace warden {
namespace {

Status ChangeForm(const std::string& file, const std::string& form, const std::string& id) {
  std::vector<std::string> warnings;
  WARDEN_ASSIGN_OR_RETURN(const auto config, config::Loader(file).Load(warnings));
  const config::ClusterConfig& cluster = config->clusters.front();
  const offsite::CopySource source = offsite::CopySourceOf(cluster);
  if (form == "compressed") return backup::CompressBackup({}, source.directory, id, {});

  metrics::Instruments instruments;
  return offsite::MakeOffloader(source, cluster.backup->destinations, {{}, instruments})
      ->Offload(id, {});
}

}  // namespace
}  // namespace warden

// NOLINTNEXTLINE(bugprone-exception-escape): an exception fails the test, as it should
int main(int argc, char** argv) {
  if (argc != 4) return 2;
  const warden::Status changed = warden::ChangeForm(argv[1], argv[2], argv[3]);
  if (!changed.ok()) std::cerr << changed.message() << "\n";
  return changed.ok() ? 0 : 1;
}
