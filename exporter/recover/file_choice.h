// Chooses the saved control plane files of a member's node for the state that is restored.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "exporter/host_files/repository.h"
#include "exporter/machine/api_server.h"

namespace warden::recover {

struct NodeFiles {
  host_files::ChosenVersion chosen;
  host_files::VersionContents contents;
  std::string etcd_manifest;
  machine::ApiServerFiles api_server;
};

struct FileChooser {
  const offsite::FileVersions& stored;
  std::function<Result<host_files::VersionContents>(const offsite::FileVersion&)> read;

  // Returns the member's newest readable etcd.yaml, or nullopt if no host has saved one.
  Result<std::optional<std::string>> FindNewestManifest(const std::string& member) const;

  // Returns the version that was in effect at `time`, the time of the state. Versions do not record
  // their timeline, so the data decides: if that version has another CA or lacks a key, an earlier
  // one that fits is preferred. If none fits, the result does not either, and the caller's check
  // refuses it. A state without a time gets the newest version that fits.
  Result<std::optional<NodeFiles>> Choose(const std::string& member, std::optional<WallTime> time,
                                          const machine::ApiServerNeeds& needs) const;
  // The same for a host, which need not run etcd as a static pod.
  Result<NodeFiles> ChooseOfHost(const std::string& host, WallTime time,
                                 const machine::ApiServerNeeds& needs) const;
};

}  // namespace warden::recover
