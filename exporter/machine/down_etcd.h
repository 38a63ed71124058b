// Explains why an etcd is not responding, using its host, container engine or pod.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/finding.h"
#include "exporter/machine/etcd_end.h"
#include "exporter/machine/etcd_setup.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

struct DownEtcd {
  std::string source;  // "etcd.service", "container/etcd-1"
  Runner runner = Runner::kService;
  std::string name = {};                // the member name; empty if unknown
  std::vector<std::string> urls = {};   // its client URLs
  std::optional<bool> is_running = {};  // nullopt: unknown
  std::string state = {};               // such as "CrashLoopBackOff"; may be empty
  EtcdLog log = {};
  std::optional<EtcdSetup> setup = {};  // only for a service or static pod of this host
  WallTime inspected = {};
  std::string distribution = {};  // its service can be active while etcd is down
  Remedy disk_advice = {};        // set if the disk is too full for etcd to start
};

std::vector<std::string> ClientUrlsOf(const InstalledEtcd& etcd);

DownEtcd InspectDownEtcd(Files& files, const InstalledEtcd& etcd);

struct DownExplanation {
  Finding finding;             // kNotChecked if neither the state nor the log can be read
  std::optional<EtcdEnd> end;  // nullopt: the log has no fatal error
};

// nullopt: etcd is running, and nothing shows a known problem. `listed` is the member's entry in
// the running cluster, if there is one. Pure.
std::optional<DownExplanation> ExplainDownEtcd(const DownEtcd& etcd,
                                               const mvcc::Member* listed = nullptr);

}  // namespace warden::machine
