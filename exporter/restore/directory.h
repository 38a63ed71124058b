// Restores a member into a new directory, as `etcdutl snapshot restore` does. Unlike `restore run`,
// it moves no old data, keeps no journal, and inspects neither the host nor the old cluster.
#pragma once

#include <string>

#include "exporter/restore/member_restore.h"

namespace warden::restore {

// kAlreadyExists: the data directory or the WAL directory is not empty.
Status CheckIsEmpty(Files& files, const MemberDirectories& place);

struct EtcdutlFlags {
  std::string file;
  std::string name;
  std::string peer_urls;  // comma-separated
  bool skips_hash_check = false;
};

// Refuses what etcdutl refuses. kInvalidArgument: the plan has no member with this name and these
// URLs. kDataLoss: the snapshot has no digest.
Status CheckAsEtcdutl(const Plan& plan, const EtcdutlFlags& flags);

// Writes and verifies the data of the member, which must be in the plan. The `member` directory
// appears last, so etcd never sees partial data. Also returns the errors of CheckIsEmpty.
Status RestoreIntoEmpty(const Plan& plan, const MemberDirectories& place,
                        const Files::Path& identity_file, const Env& env);

}  // namespace warden::restore
