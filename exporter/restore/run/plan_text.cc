#include "exporter/restore/run/plan_text.h"

#include <fmt/core.h>

#include <vector>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/foreign_tool.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::restore {
namespace {

std::string CommandLine(const std::vector<std::string>& argv) {
  std::string line;
  for (const std::string& each : argv) {
    // One flag to a line: such a command is read before it is typed.
    const bool is_flag = each.starts_with("--");
    line += (line.empty() ? "" : is_flag ? " \\\n         " : " ") + ShellWord(each);
  }
  return line;
}

std::string Line(const std::string& name, const std::string& value) {
  constexpr std::size_t kWidth = 11;
  return "  " + name + std::string(kWidth - std::min(kWidth, name.size()), ' ') + Visible(value) +
         "\n";
}

std::string Known(const std::string& text) {
  return text.empty() ? "unknown" : text;
}

std::string DescribeFacts(const Plan& plan) {
  const SnapshotFacts snapshot = plan.RestoredFacts();
  std::string text = "RESTORE PLAN " + plan.id + "\n";
  text +=
      Line("digest", ShortDigestOf(plan) + "; every `restore run` prints the digest: compare it");
  text +=
      Line("snapshot", snapshot.file + ", " + FormatBytes(snapshot.size_bytes) +
                           (snapshot.backup_id.empty() ? "" : ", backup " + snapshot.backup_id));
  text += Line("sha256", snapshot.sha256);
  text += Line("content", std::to_string(snapshot.keys) + " keys and " +
                              std::to_string(snapshot.leases) + " leases at revision " +
                              std::to_string(snapshot.revision) +
                              (snapshot.hash ? ", HashKV " + std::to_string(*snapshot.hash) : ""));
  text += Line("versions", "cluster " + Known(snapshot.cluster_version) + ", storage " +
                               Known(snapshot.storage_version) +
                               "; the new cluster will run etcd " + plan.etcd_version);
  text +=
      Line("cluster", FormatId(plan.cluster.id) + ", old cluster " +
                          (snapshot.cluster_id == 0 ? "unknown" : FormatId(snapshot.cluster_id)) +
                          ", token " + plan.cluster.token);
  text +=
      Line("revision", "the new cluster begins at revision " + std::to_string(plan.new_revision()));
  for (const MemberDirectories& place : plan.places) {
    const datadir::NewMember* member = plan.cluster.Find(place.name);
    text +=
        Line("member", place.name + " (" + FormatId(member->id) + ") at " +
                           Join(member->peer_urls, ",") + ", data in " + place.data_dir.string() +
                           (place.wal_dir ? ", WAL in " + place.wal_dir->string() : ""));
  }
  return text;
}

std::string DescribeRemarks(const Plan& plan) {
  std::string text = "\nWHAT TO KNOW\n";
  for (const Finding& remark : plan.remarks) {
    text += Line(remark.severity == Severity::kWarning ? "RISK" : "note",
                 remark.subject + ": " + remark.found);
  }
  return text;
}

// What to type on the member's machine: ours, and the stock tool's.
std::string DescribeRun(const Plan& plan, const MemberDirectories& place,
                        const std::string& plan_file) {
  const std::string run =
      "     " + place.name + ":\n       " +
      CommandLine({"etcd-warden", "restore", "run", "--plan=" + plan_file, "--member=" + place.name,
                   "--snapshot=" + plan.snapshot.file}) +
      "\n     This command keeps the old data directory.";
  if (plan.moment) return run + " etcd's own tools cannot restore an earlier\n     revision.\n";
  if (!plan.left_out.empty()) return run + " etcd's own tools cannot leave keys out.\n";
  const bool has_trailer = plan.snapshot.size_bytes != plan.snapshot.database_bytes;
  const std::string tool = plan.target >= datadir::Target::k35 ? "etcdutl" : "etcdctl";
  const bool drops_alarms = !plan.keep_alarms && !plan.snapshot.alarms.empty();
  // The command must only have flags that this version knows.
  Plan by_tool = plan;
  const bool keeps_revision = plan.bump && !CanRaiseRevisions(plan.etcd_version);
  if (keeps_revision) by_tool.bump.reset();
  std::string file = plan.snapshot.file;
  std::string unpack;
  if (snapshot::HasCompressedName(file)) {
    file = Files::Path(file).stem().string();
    unpack = CommandLine({"zstd", "-d", plan.snapshot.file, "-o", file}) + "\n       ";
  }
  return run +
         " For an empty directory, etcd's own tool"
         "\n     does the same" +
         (drops_alarms ? ",\n     but keeps the alarms: run `etcdctl alarm disarm` after step 3"
                       : "") +
         (keeps_revision ? ",\n     except that " + tool + " " + plan.etcd_version +
                               " cannot raise the revision (3.4.27, 3.5.10 and newer versions can)"
                         : "") +
         ":\n       " + unpack + CommandLine(ToolCommand(tool, by_tool, place, file, has_trailer)) +
         "\n";
}

std::string DescribeStop(const Plan& plan) {
  if (StandsApart(plan)) {
    return "  1. The source cluster has other addresses and can continue to run. If this cluster\n"
           "     replaces it, stop the clients of the source cluster before you take the\n"
           "     snapshot. Only stop an etcd that uses the addresses below.\n";
  }
  return "  1. Stop every client that writes to the cluster (for Kubernetes: every API server).\n"
         "     Then stop etcd on every member before you restore the first member: an old member\n"
         "     that still runs serves the old data.\n";
}

// A distribution starts etcd itself, and `recover` knows how to restore each one.
std::string ReferToRecover(const Plan& plan, const TextOptions& options) {
  const std::string& id = plan.snapshot.backup_id;
  Invocation recover{"recover", {"--dry-run", "--from", id.empty() ? plan.snapshot.file : id}};
  if (plan.moment)
    recover.arguments.push_back(fmt::format("--at-revision={}", plan.moment->revision));
  return fmt::format("\nThis etcd is managed by {}. To see how to restore it, run:\n  {}\n",
                     plan.distribution, options.printer(recover));
}

std::string DescribeSteps(const Plan& plan, const TextOptions& options) {
  if (!plan.distribution.empty()) return ReferToRecover(plan, options);
  const std::string file = options.plan_file.empty() ? "PLAN.json" : options.plan_file;
  std::string text = "\nSTEPS\n" + DescribeStop(plan) +
                     "  2. Run this on every member, with this plan and the same snapshot" +
                     (plan.assumes_data_dirs ? ".\n"
                                               "     Each run finds the data directory on its "
                                               "host; --data-dir sets another directory.\n"
                                             : ":\n");
  for (const MemberDirectories& place : plan.places) text += DescribeRun(plan, place, file);
  text +=
      "  3. Start etcd on every member, with the same names, URLs and directories as above.\n"
      "     etcd ignores --initial-cluster from now on. If etcd's own tool wrote the data, change\n"
      "     its owner to the user that runs etcd.\n"
      "  4. Compare the new cluster with the plan: " +
      CommandLine({"etcd-warden", "restore", "check", "--plan=" + file, "--endpoints=ENDPOINTS"}) +
      "\n  5. Restart the clients that write to the cluster, and take a backup: the\n"
      "     revisions of earlier backups do not belong to this cluster.\n"
      "  To undo the restore before step 5, stop etcd and run this on every member:\n"
      "       " +
      CommandLine({"etcd-warden", "restore", "undo"}) +
      (plan.assumes_data_dirs ? "" : " --data-dir=DIR") + "\n";
  return text;
}

}  // namespace

std::string Summarize(const Plan& plan, const TextOptions& options) {
  const SnapshotFacts snapshot = plan.RestoredFacts();
  const std::string file = ShellWord(options.plan_file.empty() ? "PLAN.json" : options.plan_file);
  std::string text = "The plan restores " + Count(snapshot.keys, "key") + " at revision " +
                     std::to_string(snapshot.revision) + " on " +
                     Count(plan.places.size(), "member") + ". Its digest is " +
                     ShortDigestOf(plan) + ".\n\nsnapshot  " + Visible(snapshot.file) + "\n";
  for (const MemberDirectories& place : plan.places) {
    text += "member    " +
            Visible(place.name + " at " + Join(PeerUrlsOf(plan, place.name), ",") +
                    (plan.assumes_data_dirs ? "" : ", data in " + place.data_dir.string())) +
            "\n";
  }
  for (const Finding& remark : plan.remarks) {
    if (remark.severity < Severity::kWarning) {
      if (remark.subject == kPinSubject) text += "NOTE      " + Visible(remark.found) + "\n";
      continue;
    }
    text += "RISK      " + Visible(remark.subject + ": " + remark.found) + "\n";
  }
  if (!plan.distribution.empty()) return text + ReferToRecover(plan, options);
  text +=
      StandsApart(plan)
          ? "\n1. Stop any etcd at these addresses. The source cluster can continue to run.\n"
          : "\n1. Stop every client that writes to the cluster. Then stop etcd on every member.\n";
  return text + "2. Copy the plan and the snapshot to every member, and restore it there:\n" +
         "   etcd-warden restore run --plan " + file + " --member NAME --snapshot FILE\n" +
         "   Add --data-dir DIR if no service or static pod runs etcd.\n" +
         "3. Start etcd on every member, and compare the cluster with the plan:\n" +
         "   etcd-warden restore check --plan " + file + "\n" +
         Remedy("4. Start the clients, and take a backup. Until then, ", {"restore undo"},
                " rolls back.\n")
             .Format() +
         "\n--verbose shows all details and the equivalent etcdutl commands.\n";
}

std::string Describe(const Plan& plan, const TextOptions& options) {
  return DescribeFacts(plan) + DescribeRemarks(plan) + DescribeSteps(plan, options);
}

}  // namespace warden::restore
