// systemd's own reason for ending an etcd or for failing to run it. etcd logs no error then.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/machine/etcd_log.h"
#include "exporter/machine/setting.h"

namespace warden::machine {

struct ServiceExit {
  enum class Reason : std::uint8_t { kNotExecuted, kStartTimeout, kOutOfMemory };

  Reason reason = Reason::kNotExecuted;
  std::string message = {};  // in the words of systemd
  Setting limit = {};        // the present TimeoutStartSec or MemoryMax

  void ListFields(RecordFields& fields);
};

// nullopt: systemd reports no such reason, or etcd has since become ready or failed otherwise.
// Pure.
std::optional<ServiceExit> FindServiceExit(const std::vector<std::string>& journal);

// Also asks systemd, which responds to users who cannot read the journal.
std::optional<ServiceExit> ReadServiceExit(Files& files, const InstalledEtcd& etcd,
                                           const EtcdLog& log);

}  // namespace warden::machine
