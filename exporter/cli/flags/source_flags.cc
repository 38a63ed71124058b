#include "exporter/cli/flags/source_flags.h"

#include "exporter/base/interruption.h"
#include "exporter/base/key_source.h"
#include "exporter/base/text.h"
#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {
namespace {

std::string CheckIsRevision(const std::string& text) {
  constexpr std::size_t kDigitsMax = 18;  // so that the number always fits in an int64
  const bool is_number = !text.empty() && text.size() <= kDigitsMax &&
                         text.find_first_not_of("0123456789") == std::string::npos;
  const bool is_zero = text.find_first_not_of('0') == std::string::npos;
  if (is_number && !is_zero) return "";
  return FormatError(
      {Code::kInvalidArgument, "\"" + text + "\" is not a revision", "give a number from 1"});
}

}  // namespace

std::string IdentityFlag::file() const {
  return file_.empty() && app_ != nullptr ? ClassifyKeyFiles(*app_).identity : file_;
}

void IdentityFlag::Declare(CLI::App& app) {
  app_ = &app;
  DeclareKeyFile(app);
  // --identity only decrypts, whereas --key-file also verifies signatures. It therefore cannot be
  // an alias of --key-file in spelling.cc.
  app.add_option("--identity", file_)->each(PreloadKeyFile)->type_name("FILE")->group("");
}

offsite::FetchOptions IdentityFlag::ForFetch(bool accepts_unverified) const {
  return {.identity_file = file(),
          .unproven = accepts_unverified ? offsite::Unproven::kAccept : offsite::Unproven::kRefuse};
}

std::string DropLeadingZeros(std::string number) {
  const bool is_decimal = number.find_first_not_of("0123456789") == std::string::npos;
  // CLI11 would also read "0x10", "0b10" and "-010" in another base.
  const bool has_base =
      !is_decimal && Trim(number)
                         .substr(number.starts_with('-') || number.starts_with('+') ? 1 : 0)
                         .starts_with('0');
  if (has_base) throw CLI::ValidationError("\"" + number + "\" is not a decimal number");
  if (!is_decimal || number.empty()) return number;
  number.erase(0, std::min(number.find_first_not_of('0'), number.size() - 1));
  return number;
}

CLI::Option* DeclareRevision(CLI::App& app, const std::string& flag,
                             std::optional<std::int64_t>& revision, const std::string& help) {
  return app.add_option(flag, revision, help)
      ->type_name("REVISION")
      ->transform(DropLeadingZeros)
      ->check(CheckIsRevision);
}

void DeclareDestination(CLI::App& app, std::string& destination, bool& unproven) {
  app.add_option("--destination", destination,
                 std::string("Off-site storage to read missing backups from") + kDestinationHelp)
      ->type_name(kDestinationType);
  DeclareKeyFile(app);
  app.add_flag("--unproven", unproven,
               "With --destination: accept files whose signature cannot be verified");
}

void MomentFlags::Declare(CLI::App& app, const std::string& action) {
  DeclareRevision(app, "--at-revision", target_.revision, action + " the keys as of this revision");
  app.add_option(
         "--at-time", target_.time,
         action +
             " the keys as of this time, such as \"10m ago\", 10:15 or 2026-11-23T10:15:00Z. "
             "Without the archive, uses the last known revision at or before that time")
      ->type_name("TIME");
}

void ReadFlags::Declare(CLI::App& app, const std::string& action) {
  moment_.Declare(app, action);
  config_.Declare(app);
  DeclareDestination(app, destination_, accepts_unverified_);
  identity_.Declare(app);
}

Result<recovery_point::RecoveryPoint> ReadFlags::Open(const std::string& name, CommandEnv& command,
                                                      const Use& use) const {
  // A backup id must also work in a directory that the user cannot search.
  const bool is_file = Exists(command.files(), name).IgnoreError("tried as a backup") == true;
  recovery_point::Request request{
      .source = name,
      .target = use.with_target ? moment_.target() : recovery_point::RecoveryTarget(),
      .destination = destination_,
      .fetch = identity_.ForFetch(accepts_unverified_),
      .is_plain_file = !recovery_point::NamesBackup(name) || is_file,
      .opens_keys = use.opens_keys,
      .source_flag = ""};
  if (request.is_plain_file) return recovery_point::Open(request, command.env());
  WARDEN_RETURN_IF_ERROR(moment_.Check());
  WARDEN_ASSIGN_OR_RETURN(const config::ValidConfig config, config_.Load(command.console()));
  WARDEN_ASSIGN_OR_RETURN(request.cluster, BackupCluster(*config, config_.cluster()));
  if (destination_.empty()) return recovery_point::Open(request, command.env());
  const Interruption interruption;  // so that Ctrl-C removes the downloads
  return recovery_point::Open(request, command.env(interruption.token()));
}

Result<history::State> ReadFlags::OpenState(const std::string& name, CommandEnv& command,
                                            const Use& use) const {
  Result<recovery_point::RecoveryPoint> point = Open(name, command, use);
  // A file that is not a snapshot is a failure, not a usage error.
  if (!point.ok()) return point.error().WithCode(Code::kFailedPrecondition);
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision,
                          point->FindRevision(command.env(), BackupDirectory(command.console())));
  // In the `backup` commands, "latest" is a backup, so the difference is easy to miss.
  const recovery_point::Location& location = point->location;
  const bool adds_archive = location.is_latest && !has_target() && location.assembled != nullptr;
  if (adds_archive && command.console().is_screen()) {
    Note(command.console(),
         "\"latest\" includes the archived changes since the newest backup; to read only a backup, "
         "pass its ID");
  }
  return history::State{.point = *std::move(point), .revision = revision};
}

Result<Files::Path> ReadFlags::BackupDirectory(Console& console) const {
  if (!config_.is_used() || !has_target()) return Files::Path();
  WARDEN_ASSIGN_OR_RETURN(const config::ValidConfig config, config_.Load(console));
  WARDEN_ASSIGN_OR_RETURN(const config::ClusterConfig* cluster,
                          BackupCluster(*config, config_.cluster()));
  return cluster->backup->directory;
}

Result<std::string> PreviewState(const recovery_point::Request& request, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const recovery_point::RecoveryPoint point,
                          recovery_point::Open(request, env));
  return point.location.name.empty() ? request.source : point.location.name;
}

}  // namespace warden::cli
