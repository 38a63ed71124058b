// `files seal`: encrypts the control plane's files for the daemon.
#include "exporter/host_files/seal.h"

#include <memory>
#include <ostream>
#include <string>

#include "exporter/base/interruption.h"
#include "exporter/base/isolation.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/files/entries.h"
#include "exporter/cli/flags/config_flags.h"
#include "exporter/cli/flags/dry_run.h"

namespace warden::cli {
namespace {

struct FilesSealFlags {
  std::string config_file;
  DryRunFlag dry_run;
  FormatFlag format;
  bool watches = false;
};

Status SealFilesOnce(Console& console, const FilesSealFlags& flags, const std::string& config_file,
                     const Env& env) {
  using host_files::SealMode;
  WARDEN_ASSIGN_OR_RETURN(const auto clusters,
                          host_files::LoadClustersToSeal(env.files, config_file));
  const SealMode mode = flags.dry_run.given() ? SealMode::kPreview : SealMode::kOnce;
  std::vector<std::string> paths;
  std::vector<std::string> omitted;
  std::vector<std::string> skipped;
  for (const config::ClusterConfig& cluster : clusters) {
    WARDEN_ASSIGN_OR_RETURN(const auto sealed, host_files::Seal(cluster, mode, env));
    const std::vector<std::string> cluster_paths = ListEntryPaths(sealed.entries, "/");
    paths.insert(paths.end(), cluster_paths.begin(), cluster_paths.end());
    for (const std::string& problem : sealed.version.ListProblems()) omitted.push_back(problem);
    skipped.insert(skipped.end(), sealed.version.skipped.begin(), sealed.version.skipped.end());
  }
  // Skipped files are reported only in a dry run, because cron mails what a job writes to stderr.
  if (flags.dry_run.given() && flags.format.format() != Format::kJson) {
    for (const std::string& reason : skipped) Note(console, "skipped: " + reason);
  }
  if (flags.format.format() != Format::kJson) console.out << Join(paths, "\n") << "\n";
  const std::string count = Count(paths.size(), "file");
  flags.dry_run.Report(console, flags.format.format(), "encrypted " + count, "encrypt " + count,
                       {{"files", paths}, {"omitted", omitted}, {"skipped", skipped}});
  if (omitted.empty()) return {};
  return {Code::kFailedPrecondition, "some files were omitted: " + Join(omitted, "; "),
          Remedy("restore them, or correct their paths; see ", {"help", {"control-plane-files"}})};
}

Status SealFiles(Console& console, const FilesSealFlags& flags) {
  WARDEN_ASSIGN_OR_RETURN(const std::string file, ChooseConfigFile(flags.config_file, console));
  WARDEN_RETURN_IF_ERROR(IsolateProcess());
  const Interruption interruption;
  const Env env{.stop = interruption.token()};
  if (!flags.watches) return SealFilesOnce(console, flags, file, env);
  host_files::WatchAndSeal(file, env);
  return {};
}

}  // namespace

Run DeclareFilesSeal(CLI::App& app) {
  auto flags = std::make_shared<FilesSealFlags>();
  DeclareConfigFile(app, flags->config_file);
  flags->dry_run.Declare(app, "List the files");
  app.add_flag("--watch", flags->watches, "Check for changes every ten seconds until interrupted")
      ->excludes("--dry-run");
  flags->format.Declare(app, kTextFormats);
  app.footer(
      "Run it as root. It disables its own network access, and leaves the encrypted files for the\n"
      "daemon or `backup copy` to store. `init --control-plane-files` installs it as a service.");
  return [flags](Console& console) { return ExitCode(console, SealFiles(console, *flags)); };
}

}  // namespace warden::cli
