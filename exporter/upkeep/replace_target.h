// Decides where a replacement member runs: on this host, either in place of the old member or under
// a new name and address, or wherever the operator starts it manually.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/machine/installed.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

struct ReplaceRequest {
  std::string member;                       // the name or the id of the old member
  bool is_manual = false;                   // the operator stops and starts etcd
  bool is_preview = false;                  // the command changes nothing
  bool ignores_cluster_check = false;       // --ignore cluster: its etcd is to join this cluster
  std::vector<std::string> peer_urls = {};  // of a manual member; empty: those of the old member
  Files::Path directory = {};               // for the journal of a manual replacement
};

struct ReplaceTarget {
  // The etcd of the new member. If it is manual, it has only a name and peer URLs, and its data
  // directory is the path after which the journal is named.
  machine::InstalledEtcd etcd;
  std::string replaces = {};  // the old member if it is not this etcd: its name or id, as given
  bool is_manual = false;
  std::string manual_reason =
      {};  // why the replacement is manual, if the user has not asked for that
  // The caller knows that the data of this etcd belongs to a cluster that this cluster has
  // replaced.
  bool has_predecessors_data = false;
};

// Fails if the member is unknown, or if it may be a local etcd whose settings cannot be read.
Result<ReplaceTarget> FindReplaceTarget(const ReplaceRequest& request, const Look& state,
                                        const std::vector<machine::InstalledEtcd>& installed,
                                        Files& files);

}  // namespace warden::upkeep
