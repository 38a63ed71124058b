// Compares the hosts' settings, certificates and binaries with each other and with the members'
// data. Most outages leave the data intact, and are fixed by undoing such a mismatch. Many begin
// with a restart, so running members are compared too. `recover` compares all hosts, and the other
// commands the one they run on (restart_check.h). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/machine/etcd_setup.h"

namespace warden::machine {

struct ComparedMember {
  std::string name;
  const EtcdSetup& setup;
  // As in the newest member list, which a stopped member's own database may lack.
  std::vector<std::string> peer_urls = {};
  bool has_peers = true;
  bool is_running = false;
  bool works = false;
  bool accepts_peers = false;  // another host has connected to one of `peer_urls`
  bool is_inspected = true;    // otherwise only its peer certificate is known
};

struct Mismatch {
  enum class Effect : std::uint8_t {
    kPossible,    // the evidence is incomplete
    kAtRestart,   // the member works, but would not after a restart
    kLastExit,    // it concerns etcd's last exit, and only a new start shows if it still applies
    kNewAddress,  // the host has moved, so the member list has to change, and not the settings
    kOutage,      // the member cannot work until it is fixed
  };

  Status problem;  // has the file, the setting and both values
  Effect effect = Effect::kPossible;
  std::string check = {};             // the name for --ignore; see preflight.h
  bool prevents_new_cluster = false;  // a rebuild or restore on these hosts would fail too
};
using Mismatches = std::vector<Mismatch>;

// Returns each member's mismatches, in the order of `members`. Missing facts are not mismatches.
std::vector<Mismatches> FindMismatches(const std::vector<ComparedMember>& members, WallTime now);

// kAtRestart for a member that works, and otherwise kOutage.
Mismatch::Effect EffectOn(const ComparedMember& member);
// Prefixes the problem with "would not survive a restart" if that is its effect.
Status DescribeMismatch(const Mismatch& mismatch);
Status DescribeForceNewCluster(const Setting& setting);

// Returns the minor version, such as 5 for "3.5.21".
std::optional<int> MinorOfVersion(std::string_view version);

bool HasEffect(const Mismatches& mismatches, Mismatch::Effect effect);

// Whether etcd listens for peers on the scheme and port of one of the URLs, and on its address if
// that can be determined.
bool ListensForPeersAt(const EtcdSetup& setup, const std::vector<std::string>& urls);

// For a running member that nothing explains: "the cause is unknown; its log reports [...]".
std::string DescribeUnknownCause(const EtcdSetup& setup);

// The advice for `end`, with the settings file if the cause is in the settings.
Remedy AdviseOnEndIn(const EtcdSetup& setup, const EtcdEnd& end, const std::string& member);

}  // namespace warden::machine
