#include "exporter/doctor/down_members.h"

#include <algorithm>
#include <utility>

#include "exporter/etcd/membership.h"
#include "exporter/machine/mismatches.h"
#include "exporter/workload/containers.h"

namespace warden::doctor {
namespace {

// Normalizes the addresses that reach this host's loopback interface to 127.0.0.1.
std::string CanonicalAddress(const std::string& url) {
  std::string address = etcd::AddressOf(url);
  for (const std::string_view host : {"localhost:", "0.0.0.0:", "[::]:", "[::1]:"}) {
    if (address.starts_with(host)) return "127.0.0.1:" + address.substr(host.size());
  }
  return address;
}

// Member names are not compared, because another cluster on this host can use the same ones.
bool IsDownAt(const diagnosis::MemberVerdict& member, const std::vector<std::string>& urls) {
  if (member.state != diagnosis::MemberState::kUnreachable || member.is_obsolete) return false;
  return HasEndpointIn(member, urls);
}

void DropConnectionAdvice(diagnosis::MemberVerdict& member, Findings& findings) {
  for (Finding& finding : findings) {
    if (finding.key() != member.key()) continue;
    if (!diagnosis::EntryOf(finding.cause).NeedsHostEvidence()) continue;
    std::erase(member.remedies, finding.advice);
    finding.advice = Remedy();
  }
}

// The generic advice for a hung member is to read its log. On its own host, the log can be quoted.
void QuoteCurrentErrors(const machine::DownEtcd& etcd, diagnosis::MemberVerdict& member,
                        Findings& findings) {
  if (!etcd.setup || etcd.setup->errors.empty()) return;
  for (Finding& finding : findings) {
    if (finding.key() != member.key() || finding.cause != Cause::kCallHangs) continue;
    const Remedy advice = Remedy(DescribeUnknownCause(*etcd.setup))
                              .Then({". To compare all hosts, run ", {"recover", {"--dry-run"}}});
    std::ranges::replace(member.remedies, finding.advice, advice);
    finding.advice = advice;
  }
}

}  // namespace

bool HasEndpointIn(const diagnosis::MemberVerdict& member, const std::vector<std::string>& urls) {
  return std::ranges::count(urls, CanonicalAddress(member.endpoint), CanonicalAddress) > 0;
}

std::vector<machine::DownEtcd> FindDownEtcds(Files& files, const diagnosis::Verdict& verdict) {
  const auto& members = verdict.members;
  const auto is_down = [](const auto& member) { return IsDownAt(member, {member.endpoint}); };
  if (std::ranges::none_of(members, is_down)) return {};

  std::vector<machine::DownEtcd> found;
  const auto installed = machine::FindInstalled(files, machine::ThisMachine())
                             .IgnoreError("the member is still reported as unreachable");
  for (const auto& etcd : installed.value_or(std::vector<machine::InstalledEtcd>())) {
    const std::vector<std::string> urls = machine::ClientUrlsOf(etcd);
    const auto is_this = [&](const auto& member) { return IsDownAt(member, urls); };
    if (etcd.runner != machine::Runner::kProcess && std::ranges::any_of(members, is_this))
      found.push_back(machine::InspectDownEtcd(files, etcd));
  }
  // A unit without a log may be an unused packaged one, while a container serves the same port.
  const auto has_log = [](const machine::DownEtcd& etcd) { return !etcd.log.lines.empty(); };
  if (std::ranges::any_of(found, has_log)) return found;

  for (workload::ContainerCluster& cluster : workload::ListContainerClusters(files).clusters) {
    const auto containers = workload::OpenContainers(files, std::move(cluster));
    const auto is_served = [&](const auto& each) {
      return containers->Serves(each.endpoint, /*is_from_daemon=*/false);
    };
    if (std::ranges::any_of(members, is_served)) return containers->ListDown();
  }
  return found;
}

std::vector<DownMember> ExplainDownMembers(const std::vector<machine::DownEtcd>& etcds,
                                           diagnosis::Verdict& verdict) {
  std::vector<DownMember> explained;
  for (const machine::DownEtcd& etcd : etcds) {
    const auto member = std::ranges::find_if(
        verdict.members, [&](const auto& each) { return IsDownAt(each, etcd.urls); });
    if (member == verdict.members.end()) continue;
    auto explanation = machine::ExplainDownEtcd(etcd, member->listed ? &*member->listed : nullptr);
    if (!explanation) {
      QuoteCurrentErrors(etcd, *member, verdict.findings);
      continue;
    }
    Finding& finding = explanation->finding;
    if (finding.severity == Severity::kNotChecked) {
      verdict.unchecked.push_back(finding);
      continue;
    }
    DropConnectionAdvice(*member, verdict.findings);
    finding.member_id = member->id;
    finding.member = member->Label();
    verdict.findings.insert(verdict.findings.begin(), finding);
    explained.push_back({member->endpoint, etcd.source, explanation->end});
  }
  return explained;
}

void AccountForStoppedMembers(std::size_t count, diagnosis::Verdict& verdict) {
  const auto is_down = [](const auto& member) { return IsDownAt(member, {member.endpoint}); };
  if (std::cmp_greater(std::ranges::count_if(verdict.members, is_down), count)) return;
  for (diagnosis::MemberVerdict& member : verdict.members) {
    if (is_down(member)) DropConnectionAdvice(member, verdict.findings);
  }
}

}  // namespace warden::doctor
