// A watch does not show the members, the version of the cluster, and its users. A restored
// state has them from its base, so a change is a reason for a backup, and a risk until then.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "exporter/backup/manifest.h"
#include "exporter/etcd/view.h"

namespace warden::archive {

// An empty field is unknown.
struct ClusterSettings {
  std::string members;  // "NAME=URL, ..."
  std::string version;  // "3.5"
  std::optional<bool> has_auth = {};
  std::optional<std::uint64_t> auth_revision = {};

  friend bool operator==(const ClusterSettings&, const ClusterSettings&) = default;
};

ClusterSettings SettingsOf(const backup::Manifest& backup);
// Without the revision of the users, which a view does not have.
ClusterSettings SettingsOf(const etcd::ClusterView& view);

// Says what has changed, in one line; empty: nothing, as far as both are known.
std::string DescribeChanges(const ClusterSettings& before, const ClusterSettings& after);

}  // namespace warden::archive
