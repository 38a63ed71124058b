// Checks the free disk space of the etcd members on this host, because etcd exits when its disk is
// full.
#pragma once

#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/etcd/view.h"
#include "exporter/machine/installed.h"

namespace warden::doctor {

// Warns about each data or WAL directory of `members` that has less space than one WAL file.
Findings CheckDataDisks(Files& files, const std::vector<machine::InstalledEtcd>& installed,
                        const etcd::MemberList& members);

// Marks each local member with such a directory as unhealthy. It still serves reads, but etcd exits
// as soon as a write fails.
void AddFullDisks(Files& files, diagnosis::Verdict& verdict);

}  // namespace warden::doctor
