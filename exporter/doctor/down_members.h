// Adds local evidence to the verdict of `status` and `doctor`. From the network, a crashed etcd
// looks the same as a wrong address or a firewall.
#pragma once

#include <string>
#include <vector>

#include "exporter/diagnosis/verdict.h"
#include "exporter/machine/down_etcd.h"

namespace warden::doctor {

bool HasEndpointIn(const diagnosis::MemberVerdict& member, const std::vector<std::string>& urls);

// Inspects the services, static pods and containers on this host that run the unreachable members.
// Does nothing if all respond.
std::vector<machine::DownEtcd> FindDownEtcds(Files& files, const diagnosis::Verdict& verdict);

struct DownMember {
  std::string endpoint;  // as in MemberVerdict
  std::string source;
  std::optional<machine::EtcdEnd> end;
};

// Adds a finding for each member that one of `etcds` explains, and drops the advice to check its
// connection. Returns these members. Pure.
std::vector<DownMember> ExplainDownMembers(const std::vector<machine::DownEtcd>& etcds,
                                           diagnosis::Verdict& verdict);

// Drops the advice to check the network, unless more than `count` members are unreachable. It is
// used inside the etcd-warden container, whose caller knows that this many members are stopped and
// explains them itself. Pure.
void AccountForStoppedMembers(std::size_t count, diagnosis::Verdict& verdict);

}  // namespace warden::doctor
