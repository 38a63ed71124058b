#include "exporter/machine/outdated_end.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/datadir/target.h"
#include "exporter/datadir/wal.h"
#include "exporter/machine/listens.h"

// adapter: only etcd's message says which address or flag it failed on.
namespace warden::machine {
namespace {

std::vector<HostAndPort> ListListenAddresses(const EtcdSetup& setup) {
  std::vector<HostAndPort> addresses;
  for (const std::string& flag : ListenFlags()) {
    for (const std::string& url : setup.GetList(flag)) {
      if (const auto address = ParseHostAndPort(url); address.ok()) addresses.push_back(*address);
    }
  }
  return addresses;
}

// The listen address that the error is about, if the settings still have it.
std::optional<HostAndPort> FindFailedAddress(const EtcdSetup& setup, const std::string& message) {
  for (const HostAndPort& address : ListListenAddresses(setup)) {
    if (message.find(" " + config::Format(address) + ":") != message.npos) return address;
  }
  return std::nullopt;
}

bool HasListenAddresses(const EtcdSetup& setup) {
  const std::vector<HostAndPort> addresses = ListListenAddresses(setup);
  return !addresses.empty() && std::ranges::all_of(addresses, [&](const HostAndPort& each) {
    const auto known = setup.is_local_by_address.find(each.host);
    return known == setup.is_local_by_address.end() ? each.host == "localhost" : known->second;
  });
}

bool ArePortsFree(const EtcdSetup& setup, const Env& env) {
  const std::vector<HostAndPort> addresses = ListListenAddresses(setup);
  std::set<std::string> seen;
  for (const HostAndPort& each : addresses) {
    // etcd's own listen URLs can conflict, in which case the port is free once it has exited.
    const bool is_wildcard = each.host == "0.0.0.0" || each.host == "::";
    if (is_wildcard && std::ranges::count(addresses, each.port, &HostAndPort::port) > 1)
      return false;
    const std::string host = each.host == "localhost" ? "127.0.0.1" : each.host;
    if (!seen.insert(config::Format({host, each.port})).second) return false;
    const auto response = AskTcp(env.resolver, host, each.port, env.After(Seconds(1)));
    if (!response.ok() || *response != TcpAnswer::kRefused) return false;
  }
  return !addresses.empty();
}

// Returns an empty string unless the cause is gone.
std::string DescribeChange(const InstalledEtcd& etcd, const EtcdSetup& setup, const EtcdEnd& end,
                           const Env& env) {
  const bool shares_network = !setup.is_in_container;
  if (end.cause == EndCause::kAddressMissing && shares_network && HasListenAddresses(setup)) {
    return FindFailedAddress(setup, end.message) ? "the host has this address now"
                                                 : "etcd's listen URLs have changed since";
  }
  if (end.cause == EndCause::kPortInUse && shares_network && ArePortsFree(setup, env))
    return "its ports are free now";
  if (end.cause == EndCause::kFlagUnknown && !setup.settings.empty()) {
    const std::string flag = end.message.substr(end.message.rfind(" -") + 2);
    if (!etcd.settings.flags.contains(flag)) return "its settings no longer have this flag";
  }
  if (end.cause == EndCause::kVersionMismatch) {
    const auto binary = datadir::ParseTarget(setup.version);
    const auto data = datadir::ParseTarget(setup.stored.cluster_version);
    if (binary.ok() && data.ok() && *binary == *data)
      return "the installed etcd " + setup.version + " matches its data now";
  }
  // The member's ID is read from the WAL, which a start with an empty directory does not leave.
  if (end.cause == EndCause::kDataMissing && setup.stored.id != 0)
    return "its data directory has a member's data now";
  if (end.cause == EndCause::kV2Data && !setup.version.empty()) {
    if (!VersionAtLeast(setup.version, 3, 6))
      return "the installed etcd " + setup.version + " accepts v2 data";
  }
  // A quota does not show in the free space.
  if (end.cause == EndCause::kDiskFull && end.message.find("quota") == std::string::npos) {
    const auto data = env.files.FreeBytes(etcd.data_dir);
    const auto wal = env.files.FreeBytes(etcd.wal_dir.value_or(etcd.data_dir));
    // `recover` requires the same space before it starts etcd.
    if (data.ok() && wal.ok() && std::min(*data, *wal) >= datadir::kWalFileBytes)
      return "its disk has " + FormatBytes(std::min(*data, *wal)) + " free now";
  }
  return "";
}

}  // namespace

Status DescribeOutdatedEnd(const InstalledEtcd& etcd, const EtcdSetup& setup, const Env& env) {
  if (!setup.failure) return {};
  const EtcdEnd& end = *setup.failure;
  const std::string change = DescribeChange(etcd, setup, end, env);
  if (change.empty()) return {};
  Remedy advice;
  if (end.cause == EndCause::kAddressMissing && FindFailedAddress(setup, end.message) &&
      etcd.runner == Runner::kService) {
    advice = fmt::format(
        "if this happened at boot, add After=network-online.target and "
        "Wants=network-online.target to {}",
        etcd.source);
  }
  return {Code::kFailedPrecondition,
          fmt::format("etcd last exited with [{}], but {}", end.message, change), advice};
}

}  // namespace warden::machine
