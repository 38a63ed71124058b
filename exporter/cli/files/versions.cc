// `files list` and `files extract`: read the stored versions of the control plane's files.
#include <fmt/core.h>

#include <memory>
#include <ostream>
#include <string>

#include "exporter/base/deployment.h"
#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/base/interruption.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/command.h"
#include "exporter/cli/files/entries.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/host_files/extract.h"
#include "exporter/host_files/repository.h"
#include "exporter/recover/file_choice.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/recovery_point.h"
#include "exporter/setup/node_tools.h"

namespace warden::cli {
namespace {

struct FileVersionFlags {
  ConfigFlags config;
  FormatFlag format;
  std::string destination;
  bool unproven = false;

  void Declare(CLI::App& app) {
    config.Declare(app);
    app.add_option("--destination", destination,
                   std::string("Off-site storage to read from") + kDestinationHelp)
        ->type_name(kDestinationType);
    DeclareKeyFile(app);
    app.add_flag("--unproven", unproven, "Accept versions whose signature cannot be verified");
  }
};

struct FilesExtractFlags {
  FileVersionFlags source;
  IdentityFlag identity;
  DryRunFlag dry_run;
  host_files::VersionQuery query;
  std::string time;
  std::string output;
  bool replaces = false;
};

using RepositoryUse =
    std::function<Status(const host_files::Repository&, const config::ClusterConfig&, const Env&)>;

// Runs `use` with the privileges of the backup directory's owner.
Status WithFileRepository(Console& console, const FileVersionFlags& flags,
                          const RepositoryUse& use) {
  const Interruption interruption;
  CommandEnv command(console);
  WARDEN_ASSIGN_OR_RETURN(const BackupTarget target, LoadTarget(flags.config, console));
  const config::DestinationConfig* destination = nullptr;
  if (!flags.destination.empty()) {
    WARDEN_ASSIGN_OR_RETURN(destination, recovery_point::ChooseDestination(
                                             *target.cluster, flags.destination, "--destination"));
  }
  const auto unproven = flags.unproven ? offsite::Unproven::kAccept : offsite::Unproven::kRefuse;
  WARDEN_ASSIGN_OR_RETURN(
      const auto repository,
      host_files::Repository::Open(*target.cluster, destination, unproven,
                                   {command.env(interruption.token()), command.instruments()}));
  for (const Status& rejected : repository.stored().rejected)
    Note(console, "warning: ignoring " + rejected.message());
  return use(repository, *target.cluster, command.env(interruption.token()));
}

// A version without a list of manifests may be missing some without being marked incomplete.
bool IsCompletenessKnown(const offsite::FileVersion& version) {
  return version.manifests.has_value() || !version.IsComplete();
}

std::string DescribeCompleteness(const offsite::FileVersion& version) {
  if (!IsCompletenessKnown(version)) return "unknown";
  return version.IsComplete() ? "yes" : "no";
}

Json FileVersionToJson(const offsite::FileVersion& version) {
  Json json = WriteRecord(version);
  json.erase("stamps");
  json["omitted"] = version.ListProblems();
  json["complete"] = IsCompletenessKnown(version) ? Json(version.IsComplete()) : Json();
  return json;
}

std::string ShortVersionId(const offsite::FileVersion& version) {
  return version.id.substr(version.id.rfind('-') + 1);
}

Status ListFileVersions(Console& console, const FileVersionFlags& flags) {
  return WithFileRepository(
      console, flags, [&](const host_files::Repository& repository, const auto&, const Env&) {
        std::vector<Row> rows;
        Json json = Json::array();
        for (const std::string& host : repository.stored().Hosts()) {
          for (const offsite::FileVersion& version : repository.stored().OfHost(host)) {
            rows.push_back({ShortVersionId(version), host, FormatTime(version.since),
                            std::to_string(version.file_count), FormatBytes(version.size_bytes),
                            DescribeCompleteness(version)});
            json.push_back(FileVersionToJson(version));
          }
        }
        if (rows.empty()) Note(console, "no control plane files are stored");
        Print(console, flags.format.format(), {"ID", "HOST", "SINCE", "FILES", "SIZE", "COMPLETE"},
              rows, json);
        return Status();
      });
}

void ReportExtraction(Console& console, const FilesExtractFlags& flags,
                      const host_files::ChosenVersion& chosen, const Files::Path& root,
                      const host_files::Extracted& extracted) {
  const offsite::FileVersion& version = chosen.version;
  const std::vector<std::string> paths = ListEntryPaths(extracted.written, root);
  const Format format = flags.source.format.format();
  if (format != Format::kJson) {
    if (!paths.empty()) console.out << Join(paths, "\n") << "\n";
    for (const std::string& reason : version.skipped) Note(console, "skipped: " + reason);
    for (const std::string& path : extracted.kept) {
      Note(console, fmt::format("{} an old file as {}",
                                flags.dry_run.given() ? "would keep" : "kept", path));
    }
  }
  std::string what =
      fmt::format("{} of {} from version {}, in effect since {}", Count(paths.size(), "file"),
                  version.host, ShortVersionId(version), Absolute(version.since));
  if (paths.size() < version.file_count) what += "; the rest already exist";
  std::vector<std::string> steps;
  steps.reserve(extracted.next_steps.size());
  for (const Remedy& step : extracted.next_steps) steps.push_back(step.Format());
  flags.dry_run.Report(console, format, "extracted " + what, "extract " + what,
                       {{"version", FileVersionToJson(version)},
                        {"files", paths},
                        {"kept", extracted.kept},
                        {"warnings", chosen.warnings},
                        {"next_steps", steps}});
  if (format == Format::kJson) return;
  console.out.flush();
  for (const std::string& step : steps) Note(console, "next: " + step);
}

// Other commands of the node's launcher are referred to the pod, but the pod has neither the key
// for the files nor write access to the node.
Status CheckNodeHasSource(const ConfigFlags& config) {
  PosixFiles files;
  if (GetVariable(kCommandVariable).empty() || config.is_used() ||
      !setup::FindConfigFile(files).empty()) {
    return {};
  }
  const std::string url = GetVariable(setup::kNodeDestinationVariable);
  return {Code::kInvalidArgument, "on a node, this command reads the files from the destination",
          "export its credentials, and add `--destination " +
              (url.empty() ? "URL" : ShellWord(url)) + " --key-file recovery.key`"};
}

Result<machine::ApiServerNeeds> FindNeedsOfState(const FilesExtractFlags& flags,
                                                 const config::ClusterConfig& cluster,
                                                 const Env& env) {
  const std::string& backup = flags.query.backup;
  const recovery_point::Request request{
      .source = backup.empty() ? std::string(recovery_point::kLatest) : backup,
      .target = {.time = flags.time},
      .cluster = &cluster,
      .destination = flags.source.destination,
      .fetch = flags.identity.ForFetch(flags.source.unproven),
      .opens_keys = true,
      .source_flag = ""};
  WARDEN_ASSIGN_OR_RETURN(auto point, recovery_point::Open(request, env));
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision, point.FindRevision(env));
  WARDEN_RETURN_IF_ERROR(point.snapshot.value().CheckDigest());
  return machine::FindApiServerNeeds(point.snapshot.value().keys(), revision, env.stop);
}

// Chooses among the host's versions as `recover` does. The files can be needed without the data,
// and their key may not open it, so an unreadable state only causes a warning.
Status MatchToState(const host_files::Repository& repository, const Files::Path& identity_file,
                    const Result<machine::ApiServerNeeds>& needs,
                    host_files::ChosenVersion& chosen) {
  if (needs.status().code() == Code::kCancelled) return needs.error();
  if (!needs.ok()) {
    chosen.warnings.push_back("not checked whether the files fit the data: " +
                              needs.error().cause());
    return {};
  }
  const recover::FileChooser chooser{repository.stored(), [&](const offsite::FileVersion& each) {
                                       return repository.Read(each, identity_file);
                                     }};
  WARDEN_ASSIGN_OR_RETURN(const recover::NodeFiles files,
                          chooser.ChooseOfHost(chosen.version.host, chosen.version.since, *needs));
  if (files.chosen.version.id != chosen.version.id) chosen = files.chosen;
  for (const machine::FileMismatch& each : machine::CompareWithSnapshot(files.api_server, *needs))
    chosen.warnings.push_back(each.cause);
  return {};
}

Status ExtractFileVersion(Console& console, const FilesExtractFlags& flags) {
  if (flags.output.empty())
    return {Code::kInvalidArgument, "--output is empty", "specify a directory"};
  WARDEN_RETURN_IF_ERROR(CheckNodeHasSource(flags.source.config));
  host_files::VersionQuery query = flags.query;
  if (query.host.empty()) query.host = HostName();
  if (query.backup == recovery_point::kLatest) query.backup.clear();
  if (!flags.time.empty()) {
    WARDEN_ASSIGN_OR_RETURN(query.time, ParseTime(flags.time));
  }
  if (!query.backup.empty() && query.time)
    return {Code::kInvalidArgument, "a backup ID excludes --at-time", "remove one of them"};

  host_files::ChosenVersion chosen;
  host_files::VersionContents contents;
  const auto read = [&](const host_files::Repository& repository,
                        const config::ClusterConfig& cluster, const Env& env) -> Status {
    WARDEN_ASSIGN_OR_RETURN(chosen, repository.Choose(query));
    // Even a host's only version may not fit, because the backup can be a clone's.
    if (query.time || !query.backup.empty()) {
      WARDEN_RETURN_IF_ERROR(MatchToState(repository, flags.identity.file(),
                                          FindNeedsOfState(flags, cluster, env), chosen));
    }
    WARDEN_ASSIGN_OR_RETURN(contents, repository.Read(chosen.version, flags.identity.file()));
    return {};
  };
  WARDEN_RETURN_IF_ERROR(WithFileRepository(console, flags.source, read));
  for (const std::string& warning : chosen.warnings) Note(console, "warning: " + warning);
  for (const std::string& note : contents.notes) Note(console, note);

  const Files::Path root = std::filesystem::absolute(flags.output);
  const host_files::ExtractOptions options{
      .is_preview = flags.dry_run.given(), .replaces = flags.replaces, .now = SystemClock().Now()};
  WARDEN_ASSIGN_OR_RETURN(const auto extracted,
                          host_files::Extract(contents.entries, root, options));
  ReportExtraction(console, flags, chosen, root, extracted);
  if (contents.problems.empty()) return {};
  return {
      Code::kFailedPrecondition, "this version is incomplete: " + Join(contents.problems, "; "),
      Remedy("the other files are usable. Provide the missing ones before you start the control "
             "plane; an earlier version from ",
             {"files list"}, " may have them")};
}

}  // namespace

Run DeclareFilesList(CLI::App& app) {
  auto flags = std::make_shared<FileVersionFlags>();
  flags->Declare(app);
  flags->format.Declare(app);
  app.footer("The backup directory has this host's versions. A destination has every host's.");
  return [flags](Console& console) { return ExitCode(console, ListFileVersions(console, *flags)); };
}

Run DeclareFilesExtract(CLI::App& app) {
  auto flags = std::make_shared<FilesExtractFlags>();
  app.add_option("backup", flags->query.backup,
                 "The ID of the backup that you restore; default: \"latest\", the newest files")
      ->type_name("ID");
  app.add_option("--output", flags->output, "Directory to write the files below")
      ->type_name("DIR")
      ->required();
  app.add_option("--at-time", flags->time, "Extract the files as of this time")->type_name("TIME");
  app.add_option("--from-host", flags->query.host,
                 "Extract this host's files; default: the local host")
      ->type_name("NAME");
  app.add_option("--id", flags->query.id, "Extract this version from `files list`")
      ->type_name("ID")
      ->excludes("backup", "--at-time", "--from-host");
  app.add_flag("--replace", flags->replaces,
               "Replace files that differ, and keep the old ones under hidden names");
  flags->source.Declare(app);
  flags->identity.Declare(app);
  flags->dry_run.Declare(app, "Decrypt and list the files");
  flags->source.format.Declare(app, kTextFormats);
  app.footer(
      "Files keep their paths and modes, and their owners if you are root. Without --replace,\n"
      "nothing is written if a file already exists with different contents. An incomplete version\n"
      "is extracted, but the exit code is 1.");
  return
      [flags](Console& console) { return ExitCode(console, ExtractFileVersion(console, *flags)); };
}

}  // namespace warden::cli
