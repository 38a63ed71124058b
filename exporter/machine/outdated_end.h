// Checks whether the error that etcd exited with still applies, so that an old log line is not
// reported as a current problem.
#pragma once

#include "exporter/machine/etcd_setup.h"

namespace warden::machine {

// Returns the error and what has changed since, if its cause is known to be gone. Returns OK if the
// cause is still there or cannot be checked.
Status DescribeOutdatedEnd(const InstalledEtcd& etcd, const EtcdSetup& setup, const Env& env);

}  // namespace warden::machine
