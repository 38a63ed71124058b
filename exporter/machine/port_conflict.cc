#include "exporter/machine/port_conflict.h"

#include <fmt/core.h>

#include "exporter/base/shell_word.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/down_etcd.h"
#include "exporter/machine/listens.h"

namespace warden::machine {
namespace {

std::optional<bool> HoldsDatabase(Files& files, const InstalledEtcd& etcd) {
  if (etcd.is_hint || etcd.data_dir.empty()) return std::nullopt;
  const auto is_locked = IfPresent(files.IsLocked(datadir::DatabaseIn(etcd.data_dir)));
  return is_locked.ok() ? std::optional(is_locked->value_or(false)) : std::nullopt;
}

std::optional<std::uint16_t> FindSharedPort(const InstalledEtcd& one, const InstalledEtcd& other) {
  for (const std::string& first : ClientUrlsOf(one)) {
    for (const std::string& second : ClientUrlsOf(other)) {
      const auto a = ParseHostAndPort(first);
      const auto b = ParseHostAndPort(second);
      if (a.ok() && b.ok() && a->port == b->port) return a->port;
    }
  }
  return std::nullopt;
}

Status DescribePortConflict(const InstalledEtcd& blocked, const InstalledEtcd& holder,
                            std::uint16_t port) {
  const std::string stop = holder.runner == Runner::kService
                               ? "run `systemctl disable --now " + ShellWord(holder.source) + "`"
                               : "stop it";
  return {Code::kFailedPrecondition,
          fmt::format("the etcd of {} is down because another etcd holds port {}: {}, with its "
                      "data in {}",
                      blocked.source, port, holder.source, holder.data_dir.string()),
          fmt::format("if you do not need {}, {}. Otherwise, move it to other ports", holder.source,
                      stop)};
}

}  // namespace

std::optional<PortConflict> FindPortConflict(Files& files,
                                             const std::vector<InstalledEtcd>& installed) {
  for (const InstalledEtcd& blocked : installed) {
    for (const InstalledEtcd& holder : installed) {
      const bool is_wanted = blocked.runner == Runner::kStaticPod ||
                             (!blocked.peer_urls.empty() && holder.peer_urls.empty());
      const auto port = FindSharedPort(blocked, holder);
      if (&blocked == &holder || !is_wanted || !port) continue;
      if (HoldsDatabase(files, blocked) != false || HoldsDatabase(files, holder) != true) continue;
      const auto end = FindEtcdEnd(ReadEtcdLog(files, blocked).lines);
      if (end && end->cause == EndCause::kPortInUse)
        return PortConflict{blocked, holder, DescribePortConflict(blocked, holder, *port)};
    }
  }
  return std::nullopt;
}

}  // namespace warden::machine
