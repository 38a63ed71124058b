#include "exporter/doctor/data_disk.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/datadir/wal.h"
#include "exporter/machine/disk_use.h"
#include "exporter/machine/preflight.h"

namespace warden::doctor {

Findings CheckDataDisks(Files& files, const std::vector<machine::InstalledEtcd>& installed,
                        const etcd::MemberList& members) {
  Findings findings;
  for (const machine::InstalledEtcd& etcd : installed) {
    const auto member = std::ranges::find_if(members, [&](const etcd::Member& each) {
      return std::ranges::find_first_of(each.peer_urls, etcd.peer_urls) != each.peer_urls.end();
    });
    if (member == members.end() || etcd.data_dir.empty()) continue;
    const std::set<Files::Path> directories = {etcd.data_dir, etcd.wal_dir.value_or(etcd.data_dir)};
    for (const Files::Path& directory : directories) {
      const std::string subject = "disk of " + member->name;
      const auto free = files.FreeBytes(machine::NearestDirectory(files, directory));
      if (!free.ok()) {
        findings.push_back({.severity = Severity::kNotChecked,
                            .subject = subject,
                            .found = free.error().message()});
      } else if (*free < datadir::kWalFileBytes) {
        findings.push_back(
            {.severity = Severity::kWarning,
             .subject = subject,
             .found = fmt::format("the disk is {}full: {} free in {}", *free > 0 ? "almost " : "",
                                  FormatBytes(*free), directory.string()),
             .advice = Remedy("etcd exits when a write fails: ")
                           .Then(machine::AdviseOnFullDisk(files, directory, directories))});
      }
    }
  }
  return findings;
}

void AddFullDisks(Files& files, diagnosis::Verdict& verdict) {
  const auto installed = machine::FindInstalled(files, {.host = HostName()});
  for (diagnosis::MemberVerdict& member : verdict.members) {
    if (!installed.ok() || !member.listed || !member.answers) continue;
    for (Finding& each : CheckDataDisks(files, *installed, {*member.listed})) {
      if (each.severity != Severity::kWarning) continue;  // `doctor` reports an unreadable disk
      member.faults.emplace_back("is running out of disk space");
      each.severity = Severity::kError;
      each.member_id = member.id;
      each.member = member.Label();
      each.found = each.member + ": " + each.found;
      verdict.findings.insert(verdict.findings.begin(), std::move(each));
    }
  }
}

}  // namespace warden::doctor
