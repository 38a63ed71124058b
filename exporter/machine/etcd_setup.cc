#include "exporter/machine/etcd_setup.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/socket.h"
#include "exporter/base/text.h"
#include "exporter/base/x509.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/host_errors.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/outdated_end.h"
#include "exporter/machine/preflight.h"
#include "exporter/machine/stored_member.h"

namespace warden::machine {
namespace {

constexpr std::size_t kPemBytesMax = std::size_t{1} << 20;

bool HasComparableSettings(const InstalledEtcd& etcd) {
  return !etcd.supervisor && etcd.distribution.empty() && !etcd.data_dir.empty();
}

void ReadComparedSettings(Files& files, const InstalledEtcd& etcd, EtcdSetup& setup) {
  std::vector<std::string> flags = ListenFlags();
  flags.insert(flags.end(), {"initial-advertise-peer-urls", "initial-cluster", "data-dir",
                             "wal-dir", "cert-file", "peer-cert-file", "peer-trusted-ca-file",
                             "peer-client-cert-file", "peer-cert-allowed-cn", "name",
                             "advertise-client-urls", "force-new-cluster", "v2-deprecation"});
  for (const std::string& flag : flags) {
    if (etcd.settings.Find(flag) != nullptr)
      setup.settings[flag] = LocateSetting(files, etcd, flag);
  }
}

// A certificate's file can also contain its private key, which must not leave the host.
std::string KeepCertificateBlocks(std::string_view pem) {
  std::string kept;
  bool is_inside = false;
  for (const std::string_view line : Split(pem, '\n')) {
    if (line.starts_with("-----BEGIN ")) is_inside = Trim(line) == "-----BEGIN CERTIFICATE-----";
    if (is_inside) kept.append(line).append("\n");
    if (line.starts_with("-----END ")) is_inside = false;
  }
  return kept;
}

// Succeeds also if the files cannot be read, as by a user without root. A missing certificate is
// left to the preflight, because a recovery may be about to restore it.
Status CheckConfiguredKeyPair(Files& files, const Files::Path& cert_file,
                              const Files::Path& key_file) {
  const Result<std::string> cert_pem = files.ReadAll(cert_file, kPemBytesMax);
  const Result<std::string> key_pem = files.ReadAll(key_file, kPemBytesMax);
  if (cert_pem.ok() && key_pem.status().code() == Code::kNotFound) return key_pem.error();
  if (!cert_pem.ok() || !key_pem.ok()) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto chain, ParseCertificates(*cert_pem, cert_file.string()));
  WARDEN_ASSIGN_OR_RETURN(const KeyPtr key, ParsePrivateKey(*key_pem, key_file.string()));
  if (IsKeyOf(key, chain.front())) return {};
  return {Code::kInvalidArgument,
          fmt::format("{} is not the key of {}", key_file.string(), cert_file.string())};
}

// `prefix` is "peer-" or empty. etcd loads the files only for https URLs.
void ReadTlsFiles(Files& files, const InstalledEtcd& etcd, const std::string& prefix,
                  EtcdSetup& setup) {
  const bool is_peer = !prefix.empty();
  const std::string urls = etcd.settings.Get(is_peer ? "listen-peer-urls" : "listen-client-urls");
  if (urls.find("https://") == std::string::npos) return;
  const auto add = [&](const std::string& flag, const Files::Path& path) {
    const auto pem = files.ReadAll(path, kPemBytesMax).IgnoreError("it is then not compared");
    if (pem) setup.certificates[flag] = KeepCertificateBlocks(*pem);
  };
  const Files::Path& cert_file = is_peer ? etcd.peer_cert_file : etcd.server_tls.cert_file;
  if (cert_file.empty()) return;
  add(prefix + "cert-file", cert_file);
  if (is_peer && !etcd.peer_ca_file.empty()) add("peer-trusted-ca-file", etcd.peer_ca_file);

  // A pod can mount the files at paths that differ from the host's.
  const Setting cert = setup.Get(prefix + "cert-file");
  const Setting key = LocateSetting(files, etcd, prefix + "key-file");
  const bool is_on_host =
      !etcd.program.empty() || Files::Path(key.value).parent_path() == cert_file.parent_path();
  if (!is_on_host || !key.value.starts_with('/')) return;
  const Status pair = CheckConfiguredKeyPair(files, cert_file, key.value);
  if (pair.ok()) return;
  setup.key_errors.emplace_back(
      Code::kFailedPrecondition,
      fmt::format("etcd cannot load {} and {}: {}", cert.name, key.Place(), pair.cause()),
      FailureOf(EndCause::kCertificateUnusable).advice);
}

void CheckOwnAddresses(EtcdSetup& setup) {
  std::vector<std::string> urls = setup.stored.PeerUrls();
  for (const std::string& flag : ListenFlags())
    std::ranges::copy(setup.GetList(flag), std::back_inserter(urls));
  for (const std::string& url : urls) {
    const Result<HostAndPort> address = ParseHostAndPort(url);
    const Result<IpAddress> ip = ParseIpAddress(address.ok() ? address->host : "");
    if (!ip.ok()) continue;
    const bool is_wildcard = address->host == "0.0.0.0" || address->host == "::";
    setup.is_local_by_address[address->host] = is_wildcard || !IsForeignAddress(*ip);
    const BindResult bound = TryBind(*ip, address->port);
    if (bound == BindResult::kNoAddress) setup.unbindable_addresses.push_back(address->host);
    if (bound == BindResult::kFree &&
        std::ranges::count(setup.GetList("listen-peer-urls"), url) > 0)
      setup.has_unused_peer_url = true;
  }
}

void LocateRejectedFlag(Files& files, const InstalledEtcd& etcd, EtcdSetup& setup) {
  if (!setup.failure || setup.failure->cause != EndCause::kFlagUnknown || setup.settings.empty())
    return;
  for (const auto& [flag, value] : etcd.settings.flags) {
    if (!setup.failure->message.ends_with(" -" + flag)) continue;
    // The flag is on the command line, even if etcd has a configuration file. Its value may be a
    // secret, so it is left out.
    setup.settings[flag] = {
        .name = "--" + flag,
        .file = etcd.settings.file ? etcd.source : LocateSetting(files, etcd, flag).file};
  }
}

void AddLogEvidence(const InstalledEtcd& etcd, const EtcdLog& log, bool is_running, const Env& env,
                    EtcdSetup& setup) {
  setup.log_command = log.command;
  if (!log.lines.empty()) setup.last_line = MessageOfLine(log.lines.back());
  setup.service_exit = ReadServiceExit(env.files, etcd, log);
  if (is_running) {
    const std::vector<std::string> recent = KeepRecentLines(log.lines, env.clock.Now());
    setup.errors = ListCurrentErrors(recent);
    setup.failure = FindStartupBlocker(log.lines);
    // Certificates are reloaded without a restart, and etcd repeats this error while it lasts.
    if (setup.failure && setup.failure->cause == EndCause::kPeerCertificateRejected)
      setup.failure = FindStartupBlocker(recent);
  } else {
    setup.failure = FindEtcdEnd(log.lines);
    setup.resolved_failure = DescribeOutdatedEnd(etcd, setup, env);
    LocateRejectedFlag(env.files, etcd, setup);
  }
}

}  // namespace

std::vector<std::string> StoredMember::PeerUrls() const {
  const auto own = std::ranges::find(members, id, &mvcc::Member::id);
  return own == members.end() ? std::vector<std::string>() : own->peer_urls;
}

void StoredMember::ListFields(RecordFields& fields) {
  fields("id", HexId{id});
  fields("cluster_id", HexId{cluster_id});
  fields("members", members);
  fields("cluster_version", cluster_version);
  fields("is_downgrading", is_downgrading);
  fields("has_keys", has_keys);
  fields("applied_index", applied_index);
}

Setting EtcdSetup::Get(const std::string& flag) const {
  const auto found = settings.find(flag);
  return found == settings.end() ? Setting{.name = "--" + flag, .file = source} : found->second;
}

std::vector<std::string> EtcdSetup::GetList(const std::string& flag) const {
  return EtcdSettings{.flags = {{flag, Get(flag).value}}}.GetList(flag);
}

void EtcdSetup::ListFields(RecordFields& fields) {
  fields("source", source);
  fields("is_in_container", is_in_container);
  fields("settings", settings);
  fields("certificates", certificates);
  fields("key_errors", key_errors);
  fields("addresses", is_local_by_address);
  fields("unbindable_addresses", unbindable_addresses);
  fields("has_unused_peer_url", has_unused_peer_url);
  fields("host_errors", host_errors);
  fields("trial", trial);
  fields("binary", binary);
  fields("version", version);
  fields("stored", stored);
  fields("uses_data_dir", uses_data_dir);
  fields("other_data_dir", other_data_dir);
  fields("other_wal_dir", other_wal_dir);
  fields("end", failure);
  fields("outdated_end", resolved_failure);
  fields("service_exit", service_exit);
  fields("errors", errors);
  fields("last_line", last_line);
  fields("log_command", log_command);
}

const std::vector<std::string>& ListenFlags() {
  static const std::vector<std::string> flags = {"listen-peer-urls", "listen-client-urls",
                                                 "listen-client-http-urls", "listen-metrics-urls"};
  return flags;
}

EtcdSetup ReadEtcdSetup(const InstalledEtcd& installed, const std::string& version,
                        const EtcdLog& log, bool is_running, const Env& env) {
  Files& files = env.files;
  const InstalledEtcd& etcd = installed.at_next_start();
  EtcdSetup setup{.source = etcd.source,
                  .is_in_container = etcd.is_in_container,
                  .binary = etcd.program.empty() ? etcd.image : etcd.program.string(),
                  .version = version};
  if (!etcd.data_dir.empty()) {
    setup.stored = ReadStoredMember(files, installed.data_dir, installed.wal_dir);
    setup.uses_data_dir = files.IsLocked(datadir::DatabaseIn(etcd.data_dir))
                              .IgnoreError("the member is then matched by its URLs")
                              .value_or(false);
  }
  if (HasComparableSettings(etcd)) {
    ReadComparedSettings(files, etcd, setup);
    for (const char* prefix : {"peer-", ""}) ReadTlsFiles(files, etcd, prefix, setup);
    if (!etcd.is_in_container) CheckOwnAddresses(setup);
    setup.other_data_dir = FindOtherDataDir(files, installed, log);
    if (setup.other_data_dir.empty()) setup.other_wal_dir = FindOtherWalDir(files, installed);
    setup.host_errors = FindHostErrors(files, etcd);
  }
  if (!etcd.unknown.empty()) setup.trial.unchecked = NotUnderstood(etcd.unknown);
  if (!log.command.empty()) AddLogEvidence(etcd, log, is_running, env, setup);
  return setup;
}

EtcdSetup InspectEtcd(const InstalledEtcd& installed, const EtcdLog& log, bool is_running,
                      const Env& env) {
  const InstalledEtcd& etcd = installed.at_next_start();
  const Result<std::string> version = FindBinaryVersion(etcd, env);
  EtcdSetup setup = ReadEtcdSetup(installed, version.ok() ? *version : "", log, is_running, env);
  // The kubelet applies a changed manifest immediately, so a pod has no untried settings.
  if (!HasComparableSettings(etcd) || etcd.program.empty()) return setup;
  // FindBinaryVersion has also checked that the binary is safe to run.
  setup.trial = version.ok() ? TrySettings(etcd, etcd.program, TrialDepth::kSettings, env)
                             : SettingsVerdict{.unchecked = version.error()};
  return setup;
}

}  // namespace warden::machine
