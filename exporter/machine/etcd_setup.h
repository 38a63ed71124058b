// What one host knows about its etcd: the settings, certificates, binary, stored membership and
// recent log. mismatches.h compares these facts. They travel between hosts, so they contain no
// private key, and only the settings that are compared.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/record.h"
#include "exporter/machine/etcd_end.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/service_exit.h"
#include "exporter/machine/setting.h"
#include "exporter/machine/settings_trial.h"
#include "exporter/mvcc/cluster_state.h"

namespace warden::machine {

// What a data directory says about its member. Fields that cannot be read stay empty.
struct StoredMember {
  std::uint64_t id = 0;
  std::uint64_t cluster_id = 0;
  mvcc::MemberList members = {};
  std::string cluster_version = {};
  bool is_downgrading = false;
  bool has_keys = false;
  std::uint64_t applied_index = 0;

  std::vector<std::string> PeerUrls() const;
  void ListFields(RecordFields& fields);
};

struct EtcdSetup {
  std::string source = {};  // as in InstalledEtcd
  bool is_in_container = false;
  // As they are on disk, by flag name. Empty for a distribution's etcd, and when read from a helper
  // container.
  std::map<std::string, Setting> settings = {};
  std::map<std::string, std::string> certificates = {};  // PEM, by the flag that specifies the file
  std::vector<Status> key_errors = {};                   // key pairs that etcd cannot load
  // Whether the host has each IP address that occurs in the URLs.
  std::map<std::string, bool> is_local_by_address = {};
  std::vector<std::string> unbindable_addresses = {};
  bool has_unused_peer_url = false;  // nothing listens at one of the configured peer URLs
  // Files and limits that keep etcd from starting. They are reported only for a working member,
  // because the last exit of any other is better evidence.
  std::vector<Status> host_errors = {};
  SettingsVerdict trial = {};  // by the installed binary
  std::string binary = {};     // a path or an image
  std::string version = {};    // of the binary
  StoredMember stored = {};
  bool uses_data_dir = false;  // an etcd is running on the configured data directory
  // Set if the configured directory lacks the member's files, and this one has them.
  std::string other_data_dir = {};
  std::string other_wal_dir = {};

  // The rest is read only for an unhealthy member.
  std::optional<EtcdEnd> failure = {};  // why etcd exited, or why it cannot finish starting
  // Set if the cause of `failure` is gone, and says what has changed.
  Status resolved_failure = {};
  std::optional<ServiceExit> service_exit = {};
  std::vector<std::string> errors = {};  // recent messages of a running etcd
  std::string last_line = {};
  std::string log_command = {};

  // Returns an empty value if the flag is not set.
  Setting Get(const std::string& flag) const;
  std::vector<std::string> GetList(const std::string& flag) const;
  void ListFields(RecordFields& fields);
};

// The flags whose URLs etcd binds to.
const std::vector<std::string>& ListenFlags();

// Only reads files, and leaves out what it cannot read. `log` is empty for a healthy member.
EtcdSetup ReadEtcdSetup(const InstalledEtcd& installed, const std::string& version,
                        const EtcdLog& log, bool is_running, const Env& env);
// The same, but also asks the binary for its version, and whether it accepts the settings.
EtcdSetup InspectEtcd(const InstalledEtcd& installed, const EtcdLog& log, bool is_running,
                      const Env& env);

}  // namespace warden::machine
