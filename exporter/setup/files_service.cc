#include "exporter/setup/files_service.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/text_file.h"
#include "exporter/config/loader.h"
#include "exporter/host_files/seal.h"

namespace warden::setup {
namespace {

// No ProtectHome= or PrivateTmp=, which would hide paths that the user has added.
constexpr std::string_view kFilesUnit = R"([Unit]
Description=etcd-warden encryption of the control plane's files
PartOf=etcd-warden.service

[Service]
ExecStart={} files seal --watch --config.file {}
Restart=always
RestartSec=10s
OOMScoreAdjust=1000
LimitCORE=0
RuntimeDirectory=etcd-warden-files
RuntimeDirectoryMode=0755
CapabilityBoundingSet=CAP_DAC_READ_SEARCH
NoNewPrivileges=yes
ProtectSystem=strict
PrivateDevices=yes
PrivateNetwork=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes
SystemCallArchitectures=native
)";

}  // namespace

std::vector<NewFile> PlanFilesService(const Files::Path& binary, const Files::Path& config_file) {
  const Files::Path units = "/etc/systemd/system";
  return {{units / host_files::kSealServiceName,
           fmt::format(kFilesUnit, binary.string(), config_file.string())},
          {units / "etcd-warden.service.d/files.conf",
           fmt::format("[Unit]\nWants={}\n", host_files::kSealServiceName)}};
}

Result<std::vector<NewFile>> PlanFilesServiceUpdate(Files& files, const Files::Path& binary,
                                                    const Files::Path& config_file) {
  std::vector<NewFile> missing;
  WARDEN_ASSIGN_OR_RETURN(const auto text,
                          IfPresent(ReadTextFile(files, config_file, config::kFileBytesMax)));
  if (!text) return missing;
  WARDEN_ASSIGN_OR_RETURN(const auto config, config::Loader(config_file).ParseText(*text));
  const auto has_files = [](const auto& cluster) {
    return cluster.backup && cluster.backup->files;
  };
  if (std::ranges::none_of(config.clusters, has_files)) return missing;
  for (const NewFile& file : PlanFilesService(binary, config_file)) {
    WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, file.path));
    if (!exists) missing.push_back(file);
  }
  return missing;
}

}  // namespace warden::setup
