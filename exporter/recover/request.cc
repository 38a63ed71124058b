#include "exporter/recover/request.h"

#include <array>
#include <utility>

namespace warden::recover {

std::string_view StepName(Step step) {
  constexpr std::array<std::string_view, 38> kNames = {"identify",
                                                       "open",
                                                       "ask",
                                                       "sample",
                                                       "compare",
                                                       "compare-stopped",
                                                       "check-repair",
                                                       "try-binary",
                                                       "check-salvage",
                                                       "start",
                                                       "check-start",
                                                       "give-up-start",
                                                       "show-log",
                                                       "await",
                                                       "remove",
                                                       "replace",
                                                       "preview-replace",
                                                       "prepare-base",
                                                       "receive-base",
                                                       "salvage",
                                                       "salvage-pages",
                                                       "count-later-writes",
                                                       "send-salvaged",
                                                       "salvage-database",
                                                       "send-snapshot",
                                                       "read-api-server",
                                                       "preview-files",
                                                       "restore-files",
                                                       "replace-files",
                                                       "preview",
                                                       "receive",
                                                       "record",
                                                       "advance",
                                                       "check",
                                                       "check-api-server",
                                                       "preview-undo",
                                                       "undo",
                                                       "save"};
  return kNames.at(static_cast<std::size_t>(step));
}

Result<Credentials> Credentials::Read(Files& files, const etcd::ClusterOptions& options) {
  constexpr std::size_t kBytesMax = 1 << 20;
  const config::TlsConfig& tls = options.tls;
  Credentials read;
  read.server_name = tls.server_name;
  read.skips_verification = tls.insecure_skip_verify;
  for (const auto& [path, text] :
       {std::pair(&tls.ca_file, &read.ca), std::pair(&tls.cert_file, &read.certificate),
        std::pair(&tls.key_file, &read.key)}) {
    if (path->empty()) continue;
    WARDEN_ASSIGN_OR_RETURN(*text, files.ReadAll(*path, kBytesMax));
  }
  if (const auto& auth = options.backup_auth ? options.backup_auth : options.auth) {
    read.user = auth->username;
    WARDEN_ASSIGN_OR_RETURN(read.password, auth->password.Read());
  }
  return read;
}

Result<std::vector<std::unique_ptr<MemoryFile>>> Credentials::Apply(
    etcd::ClusterOptions& options) const {
  config::TlsConfig& tls = options.tls;
  std::vector<std::unique_ptr<MemoryFile>> copies;
  for (const auto& [path, text] :
       {std::pair(&tls.ca_file, &ca), std::pair(&tls.cert_file, &certificate),
        std::pair(&tls.key_file, &key)}) {
    if (text->empty()) continue;
    WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<MemoryFile> copy, MemoryFile::Create(*text));
    *path = copies.emplace_back(std::move(copy))->path();
  }
  tls.server_name = server_name;
  tls.insecure_skip_verify = skips_verification;
  if (!user.empty()) options.auth = {.username = user, .password = Secret::Literal(password)};
  return copies;
}

void Credentials::ListFields(RecordFields& fields) {
  fields("ca", ca);
  fields("certificate", certificate);
  fields("key", key);
  fields("server_name", server_name);
  fields("skips_verification", skips_verification);
  fields("user", user);
  fields("password", password);
}

void AgentRequest::ListFields(RecordFields& fields) {
  fields("step", Named{step, StepName, Step::kSave});
  fields("member", member);
  fields("workload", workload);
  fields("saved_manifest", saved_manifest);
  fields("credentials", credentials);
  fields("timeout", timeout);
  fields("members", members);
  fields("journal", journal);
  fields("stage", Named{stage, StageName, Stage::kUndone});
  fields("undo_stage", Named{undo_stage, restore::UndoStageName, restore::UndoStage::kRevert});
  fields("ignored", ignored);
  fields("points", points);
  fields("works", works);
  fields("replaces_good_data", replaces_good_data);
  fields("replaces_other_cluster", replaces_other_cluster);
  fields("is_previewed", is_previewed);
  fields("stays_stopped", stays_stopped);
  fields("has_restored_data", has_restored_data);
  fields("base_bytes", base_bytes);
  fields("has_base", has_base);
  fields("last_puts", last_puts);
}

AgentRequest ReplaceRequest(Step step, Members others, const Member& member,
                            std::vector<std::string> ignored) {
  others.push_back(member);  // the password is sent only to listed endpoints
  return {.step = step,
          .members = std::move(others),
          .ignored = std::move(ignored),
          .replaces_good_data = true,
          .replaces_other_cluster = true};
}

}  // namespace warden::recover
