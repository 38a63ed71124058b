#include <fmt/core.h>

#include <memory>
#include <ostream>
#include <string>

#include "exporter/backup/local_forms.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/resolve.h"

namespace warden::cli {
namespace {

struct BackupShowFlags {
  ConfigFlags target;
  FormatFlag format;
  std::string id;
};

std::string DescribeHold(const backup::Hold& hold) {
  std::string text = hold.by == "manual" ? "manually" : "by " + hold.by;
  text += hold.until ? " until " + FormatTime(*hold.until) : ", until it is unpinned";
  return hold.reason.empty() ? text : text + " (" + hold.reason + ")";
}

std::vector<Row> Facts(const backup::Manifest& backup, const Json& copies) {
  std::vector<Row> rows = {
      {"id", backup.id},
      {"cluster", backup.cluster_name + " (" + FormatId(backup.cluster_id) + ")"},
      {"member", backup.member_name + " (" + FormatId(backup.member_id) + "), " + backup.role},
      {"etcd", backup.etcd_version},
      {"revision", backup.revision ? std::to_string(*backup.revision) : "unknown"},
      {"created", FormatTime(backup.created)},
      {"size", FormatBytes(backup.size_bytes)},
      {"sha256", backup.sha256},
      {"level", std::to_string(backup.verification_level)},
      {"voters", snapshot::Describe(backup.attestation)},
      {"class", backup.backup_class},
      {"trigger", std::string(backup::TriggerName(backup.trigger.kind)) +
                      (backup.trigger.alertname.empty() ? "" : " " + backup.trigger.alertname) +
                      (backup.trigger.schedule.empty() ? "" : " " + backup.trigger.schedule)},
      {"job", backup.job_id}};
  if (!backup.members.empty()) {
    rows.insert(rows.begin() + 2, {"members", snapshot::DescribeMembers(backup.members)});
  }
  if (backup.local.form == backup::LocalForm::kCompressed) {
    rows.push_back({"stored", "compressed to " + FormatBytes(backup.local.compressed_bytes)});
  } else if (backup.local.form == backup::LocalForm::kOffloaded) {
    rows.push_back({"stored", "only off-site; commands download it when they need it"});
  }
  if (!backup.quarantined.empty()) rows.push_back({"quarantined", backup.quarantined});
  for (const backup::Hold& hold : backup.holds) rows.push_back({"pinned", DescribeHold(hold)});
  for (const std::string& note : backup.notes) rows.push_back({"note", note});
  for (const Json& copy : copies) {
    rows.push_back(
        {"copy", copy["destination"].get<std::string>() + ": " + copy["file"].get<std::string>()});
  }
  return rows;
}

void PrintBackupScreen(Console& console, const backup::Manifest& backup, const Json& copies,
                       const std::string& file) {
  console.out << "Backup " << ShortId(backup.id) << " was taken "
              << Relative(backup.created, MachineClock().Now()) << " (" << DescribeOrigin(backup)
              << "): "
              << (backup.quarantined.empty()
                      ? DescribeChecks(backup.verification_level, backup.attestation)
                      : "QUARANTINED")
              << ".\n\n";
  std::vector<Row> facts = Facts(backup, copies);
  const bool is_confirmed = backup.attestation.verdict == snapshot::Verdict::kAttested &&
                            backup.attestation.differing.empty();
  std::erase_if(facts, [&](const Row& fact) {
    if (fact[0] == "level" || fact[0] == "trigger") return true;
    if (console.is_verbose) return false;
    return fact[0] == "sha256" || fact[0] == "job" || (fact[0] == "voters" && is_confirmed);
  });
  if (!file.empty()) facts.push_back({"file", file});
  PrintTable(console, {{"FACT", ""}, facts});
}

int RunBackupShow(Console& console, const BackupShowFlags& flags) {
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const auto backup = recovery_point::ResolveBackup(*target->cluster, flags.id, command.env());
  if (!backup.ok()) return Fail(console, kFailed, backup.error());
  const auto file = backup::FindLocalFile(command.files(), target->backup().directory, backup->id,
                                          backup->size_bytes);
  if (!file.ok() && !backup->stored) Note(console, "warning: " + file.error().message());
  Json copies = Json::array();
  for (const config::DestinationConfig& destination : target->backup().destinations) {
    const offsite::DestinationStore store(command.files(), target->backup().directory,
                                          destination.name);
    const auto copy = store.Find(backup->id);
    if (copy.ok()) {
      copies.push_back({{"destination", destination.name},
                        {"file", copy->stored->file},
                        {"size_bytes", copy->stored->size_bytes},
                        {"proof", copy->stored->proof}});
    } else if (copy.error().code() != Code::kNotFound) {
      Note(console,
           fmt::format("the copy at {} is unknown: {}", destination.name, copy.error().message()));
    }
  }
  if (console.is_screen()) {
    Files::Path path;
    if (file.ok() && file->form != backup::LocalForm::kOffloaded)
      path = target->backup().directory / backup::LocalFileName(backup->id, file->form);
    PrintBackupScreen(console, *backup, copies, path.string());
    return kSuccess;
  }
  Json json = backup::ToListedJson(*backup);
  json["copies"] = copies;
  Print(console, flags.format.format(), {"FACT", ""}, Facts(*backup, copies),
        Json::array({std::move(json)}));
  return kSuccess;
}

}  // namespace

Run DeclareBackupShow(CLI::App& app) {
  auto flags = std::make_shared<BackupShowFlags>();
  app.add_option("id", flags->id, "Backup ID, or \"latest\"")->required()->type_name("ID");
  flags->target.Declare(app);
  flags->format.Declare(app);
  return [flags](Console& console) { return RunBackupShow(console, *flags); };
}

}  // namespace warden::cli
