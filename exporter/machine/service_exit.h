// Finds out why systemd killed etcd or failed to run it. etcd logs no error in these cases.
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
  std::string message = {};  // as systemd logged it
  Setting limit = {};        // the current TimeoutStartSec or MemoryMax

  void ListFields(RecordFields& fields);
};

// nullopt: systemd reports no such reason, or etcd has since become ready or failed otherwise.
// Pure.
std::optional<ServiceExit> FindServiceExit(const std::vector<std::string>& journal);

// Also queries systemd, which works for users who cannot read the journal.
std::optional<ServiceExit> ReadServiceExit(Files& files, const InstalledEtcd& etcd,
                                           const EtcdLog& log);

}  // namespace warden::machine
