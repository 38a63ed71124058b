#include "exporter/cli/flags/key_flags.h"

#include <CLI/Validators.hpp>
#include <algorithm>

#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {

void SelectorFlags::Declare(CLI::App& app, const std::string& action) {
  app.add_option("KEY", names_,
                 action +
                     " these keys or Kubernetes objects, such as deployment/web, secret db, or "
                     "secrets,configmaps")
      ->type_name("KEY");
  app.add_option("--prefix", prefixes_,
                 action + " keys with this prefix; repeatable")
      ->allow_extra_args(false)  // keys can follow
      ->type_name("PREFIX");
  app.add_option(
         "-n,--namespace", namespaces_,
         "Kubernetes namespace; on its own, selects the namespace and all its objects. Repeatable")
      ->allow_extra_args(false)
      ->type_name("NAME");
  app.add_flag("-A,--all-namespaces", all_namespaces_, "Search all namespaces")
      ->excludes("--namespace");
  app.add_option("--etcd-prefix", etcd_prefix_,
                 "The API server's --etcd-prefix, if several share this etcd")
      ->type_name("PREFIX");
}

Result<kubernetes::Selector> SelectorFlags::Read() const {
  if (std::ranges::count(prefixes_, "") > 0) {
    return Status(Code::kInvalidArgument, "--prefix is empty (is a variable not set?)");
  }
  if (std::ranges::count(names_, "") + std::ranges::count(namespaces_, "") > 0) {
    return Status(Code::kInvalidArgument, "the name of a key or a namespace is empty");
  }
  kubernetes::Selector selector = kubernetes::ReadNames(names_);
  selector.prefixes = prefixes_;
  selector.namespaces = namespaces_;
  selector.has_all_namespaces = all_namespaces_;
  if (!etcd_prefix_.empty()) {
    selector.tenant = (etcd_prefix_.starts_with('/') ? "" : "/") + etcd_prefix_ +
                      (etcd_prefix_.ends_with('/') ? "" : "/");
  }
  if (all_namespaces_ && names_.empty()) {
    return Status(Code::kInvalidArgument, "--all-namespaces needs a type, such as secrets");
  }
  if (!etcd_prefix_.empty() && selector.empty()) selector.prefixes = {selector.tenant};
  return selector;
}

void EncryptionFlag::Declare(CLI::App& app) {
  app.add_option("--encryption-config", file_,
                 "The API server's EncryptionConfiguration, to decrypt aescbc and aesgcm values")
      ->type_name("FILE");
}

Result<kubernetes::EncryptionKeys> EncryptionFlag::Read() const {
  PosixFiles files;
  return kubernetes::EncryptionKeys::Read(files, file_);
}

void ShowFlags::Declare(CLI::App& app) {
  app.add_flag("--clean", options_.cleans,
               "Omit status, uid and other server-set fields, for use with `kubectl apply`");
  app.add_flag("--show-secrets", options_.shows_secrets, "Print Secret values");
  app.add_flag("--show-managed-fields", options_.shows_managed_fields,
               "Print metadata.managedFields");
  encryption_.Declare(app);
}

Result<history::ShowOptions> ShowFlags::Read() const {
  history::ShowOptions options = options_;
  WARDEN_ASSIGN_OR_RETURN(options.encryption, encryption_.Read());
  return options;
}

void DeclarePeriod(CLI::App& app, history::Period& period, const std::string& since_help) {
  const auto declare = [&](const std::string& flag, recovery_point::RecoveryTarget& target,
                           const std::string& help, const std::string& revision_help) {
    CLI::Option* time = app.add_option(flag, target.time, help)->type_name("TIME");
    DeclareRevision(app, flag + "-revision", target.revision, revision_help)->excludes(time);
  };
  declare("--since", period.since,
          "Start time, such as 2h, 10:15 or 2026-11-23T10:15:00Z. " + since_help,
          "Start after this revision");
  declare("--until", period.until, "End time; default: latest", "End at this revision, inclusive");
}

void DeclareLimit(CLI::App& app, std::size_t& limit, const std::string& help) {
  constexpr std::size_t kRowsMax = 1'000'000;
  app.add_option("--limit", limit, help)
      ->transform(DropLeadingZeros)
      ->check(CLI::Range(std::size_t{1}, kRowsMax).description(""))
      ->type_name("N")
      ->capture_default_str();
}

void BeforeFlags::Declare(CLI::App& app, const std::string& action) {
  app.add_option("--incident", incident,
                 action +
                     " the last values of the keys deleted in this incident; `keys history "
                     "--deleted` lists the IDs")
      ->check([](const std::string& id) { return id.empty() ? "the id is empty" : ""; })
      ->type_name("ID")
      ->excludes("--at-time", "--at-revision");
  app.add_flag("--before-deletion", deletion,
               "Like --incident, using the most recent deletion of these keys")
      ->excludes("--at-time", "--at-revision", "--incident");
  app.add_flag("--before-change", change,
               action + " one key as it was before its last change, ignoring status updates")
      ->excludes("--at-time", "--at-revision", "--incident", "--before-deletion");
}

Status HistorySource::Finish(const history::ChangeLog& log) {
  for (const std::string& note : log.notes()) Note(command.console(), note);
  return log.damage();
}

void HistorySourceFlags::Declare(CLI::App& app) {
  app.add_option("--from", from_, kStateHelp)
      ->type_name("SNAPSHOT|BACKUP-ID")
      ->capture_default_str();
  DeclareDestination(app, destination_, unproven_);
  identity_.Declare(app);
  connection_.Declare(app, "10s", {.limits_requests = true});
  app_ = &app;
}

std::vector<std::string> HistorySourceFlags::Arguments() const {
  std::vector<std::string> words;
  if (from_ != "latest") words = {"--from", from_};
  if (!destination_.empty()) words.insert(words.end(), {"--destination", destination_});
  for (const std::string& file : app_->get_option("--key-file")->results())
    words.insert(words.end(), {"--key-file", file});
  if (unproven_) words.emplace_back("--unproven");
  return words;
}

Result<std::unique_ptr<HistorySource>> HistorySourceFlags::Open(Console& console,
                                                                bool prefers_config) const {
  auto source = std::make_unique<HistorySource>(console);
  const ConfigFlags config = connection_.config();
  // As in `keys restore`, --endpoints replaces the default configuration.
  const bool has_endpoints =
      !prefers_config && !config.is_used() &&
      std::ranges::count(app_->parse_order(), app_->get_option("--endpoints")) > 0;
  if (app_->count("--from") == 0 && destination_.empty() &&
      (has_endpoints || config.LacksBackups())) {
    WARDEN_ASSIGN_OR_RETURN(const ConnectionFlags::Target target,
                            connection_.Resolve(source->command.clock(), console));
    WARDEN_ASSIGN_OR_RETURN(source->live,
                            history::LiveSnapshot::Take(target.options, source->env()));
    source->request = {.source = source->live->path(), .is_plain_file = true};
    return source;
  }
  source->request = {.source = from_,
                     .destination = destination_,
                     .fetch = identity_.ForFetch(unproven_),
                     .is_plain_file = !recovery_point::NamesBackup(from_)};
  if (source->request.is_plain_file) return source;
  WARDEN_ASSIGN_OR_RETURN(source->config, config.Load(console));
  WARDEN_ASSIGN_OR_RETURN(source->request.cluster,
                          BackupCluster(**source->config, config.cluster()));
  return source;
}

}  // namespace warden::cli
