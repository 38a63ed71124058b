#include "exporter/doctor/installed_service.h"

#include <algorithm>
#include <map>
#include <string>

#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/machine/systemd.h"
#include "exporter/machine/unit_files.h"
#include "exporter/machine/unit_syntax.h"

namespace warden::doctor {
namespace {

using UnitSettings = std::map<std::string, std::vector<std::string>>;

Result<std::vector<Files::Path>> FindOwnUnitFiles(const machine::SettingsFiles& reader) {
  WARDEN_ASSIGN_OR_RETURN(const auto units, machine::FindUnitFiles(reader));
  const auto unit = units.find(kServiceName);
  if (unit == units.end())
    return Status(Code::kNotFound, std::string(kServiceName) + " is not installed");
  return unit->second;
}

Result<UnitSettings> ReadUnitSettings(Files& files) {
  const machine::EditedTexts unedited;
  const machine::SettingsFiles reader(files, unedited);
  WARDEN_ASSIGN_OR_RETURN(const auto paths, FindOwnUnitFiles(reader));
  UnitSettings settings;
  for (const Files::Path& path : paths) {
    WARDEN_ASSIGN_OR_RETURN(const std::string text, reader.Read(path));
    for (const auto& [key, value] : machine::ReadSection(text, "[Service]")) {
      settings[key].push_back(value);
      if (value.empty()) settings.erase(key);  // an empty assignment resets the list
    }
  }
  return settings;
}

std::vector<Credential> ListCredentials(UnitSettings& settings) {
  std::map<Files::Path, Files::Path> sources;  // by copy, because the last assignment wins
  for (const std::string& value : settings["LoadCredential"]) {
    const std::size_t colon = value.find(":/");
    if (colon == std::string::npos || value.find('%') != std::string::npos) continue;
    sources[Files::Path("/run/credentials") / kServiceName / value.substr(0, colon)] =
        value.substr(colon + 1);
  }
  // Before systemd 247, `init` uses install(1) instead.
  for (const std::string& value : settings["ExecStartPre"]) {
    if (!value.starts_with("+/usr/bin/install -T ")) continue;
    const std::vector<std::string> words = machine::SplitWords(value);
    sources[words.back()] = words[words.size() - 2];
  }
  std::vector<Credential> credentials;
  credentials.reserve(sources.size());
  for (const auto& [copy, source] : sources) credentials.push_back({source, copy});
  return credentials;
}

// The variables that systemd passes to every service.
Variables ReadManagerEnvironment() {
  Variables variables = {{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
  const auto text = machine::ReadOutput({"systemctl", "show-environment"}, Seconds(5))
                        .IgnoreError("a variable that is missed can only fail the check");
  if (text) machine::ReadEnvironmentFile(*text, variables);
  return variables;
}

Status AddEnvironmentFile(Files& files, const std::string& setting, Variables& variables) {
  const bool is_optional = setting.starts_with('-');
  const auto text = files.ReadAll(setting.substr(is_optional ? 1 : 0), kCredentialBytesMax);
  if (is_optional && text.status().code() == Code::kNotFound) return {};
  if (!text.ok()) return text.error().WithCode(Code::kFailedPrecondition);
  machine::ReadEnvironmentFile(*text, variables);
  return {};
}

}  // namespace

Result<InstalledService> ReadInstalledService(Files& files) {
  WARDEN_ASSIGN_OR_RETURN(UnitSettings settings, ReadUnitSettings(files));
  InstalledService service{.credentials = ListCredentials(settings)};
  for (const std::string& command : settings["ExecStart"]) {
    const std::vector<std::string> words = machine::SplitWords(command);
    const auto serve = std::ranges::find(words, "serve");
    if (serve != words.begin() && serve != words.end()) service.binary = *std::prev(serve);
    service.config_file = FindFlagValue(words, "--config.file");
  }
  service.starts_watcher = std::ranges::any_of(settings["ExecStartPost"], [](const auto& command) {
    return std::ranges::count(machine::SplitWords(command), kWatcherCommand) > 0;
  });
  const std::vector<std::string>& errors = settings["SystemCallErrorNumber"];
  service.has_outdated_filter =
      !settings["SystemCallFilter"].empty() && !errors.empty() && errors.back() == "EPERM";
  service.sets_oom_score = !settings["OOMScoreAdjust"].empty();
  return service;
}

Result<machine::ServiceUnit> ReadInstalledUnit(Files& files) {
  const machine::EditedTexts unedited;
  const machine::SettingsFiles reader(files, unedited);
  WARDEN_ASSIGN_OR_RETURN(const auto paths, FindOwnUnitFiles(reader));
  const machine::Specifiers specifiers = machine::MakeSpecifiers(kServiceName, HostName(), "");
  return machine::ReadServiceUnit(reader, paths, specifiers, nullptr);
}

std::string FindFlagValue(const std::vector<std::string>& command, const std::string& flag) {
  for (std::size_t i = 0; i < command.size(); ++i) {
    if (command[i] == flag && i + 1 < command.size()) return command[i + 1];
    if (command[i].starts_with(flag + "=")) return command[i].substr(flag.size() + 1);
  }
  return "";
}

Result<Variables> ReadServiceEnvironment(Files& files) {
  WARDEN_RETURN_IF_ERROR(files.Stat("/run/systemd/system").status());
  WARDEN_ASSIGN_OR_RETURN(UnitSettings settings, ReadUnitSettings(files));
  Variables variables = ReadManagerEnvironment();
  for (const std::string& setting : settings["Environment"]) {
    WARDEN_ASSIGN_OR_RETURN(const std::string line, machine::ReplaceSpecifiers(setting, {}));
    WARDEN_ASSIGN_OR_RETURN(const auto words, machine::SplitUnitWords(line));
    for (const std::string& word : words) machine::Assign(word, variables);
  }
  for (const std::string& setting : settings["EnvironmentFile"])
    WARDEN_RETURN_IF_ERROR(AddEnvironmentFile(files, setting, variables));
  // A caller who forbids metadata lookups also forbids them for checks on the service's behalf.
  constexpr const char* kNoMetadata = "AWS_EC2_METADATA_DISABLED";
  if (GetVariable(kNoMetadata) == "true") variables[kNoMetadata] = "true";
  return variables;
}

Status CheckTlsSources(config::TlsConfig tls, const std::vector<Credential>& credentials) {
  // With kubeadm.conf, the configuration refers to the copies.
  for (Files::Path* file : {&tls.ca_file, &tls.cert_file, &tls.key_file}) {
    const auto found = std::ranges::find(credentials, *file, &Credential::copy);
    if (found != credentials.end()) *file = found->source;
  }
  return config::CheckTls(tls);
}

}  // namespace warden::doctor
