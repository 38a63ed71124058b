#include "exporter/setup/rclone_settings.h"

#include <algorithm>
#include <map>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/base/system_roots.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/config/destinations.h"
#include "exporter/offsite/rclone.h"
#include "exporter/offsite/storage_variables.h"
#include "exporter/offsite/url.h"

namespace warden::setup {
namespace {

constexpr std::size_t kIniBytesMax = std::size_t{1} << 20;

using Section = Variables;
using config::StorageScheme;

std::map<std::string, Section> ParseIni(std::string_view text) {
  std::map<std::string, Section> sections;
  Section* section = nullptr;
  for (const std::string_view whole : Split(text, '\n')) {
    const std::string_view line = Trim(whole);
    const std::size_t equals = line.find('=');
    if (line.starts_with('[') && line.ends_with(']')) {
      section = &sections[std::string(Trim(line.substr(1, line.size() - 2)))];
    } else if (section != nullptr && equals != std::string_view::npos && !line.starts_with('#') &&
               !line.starts_with(';')) {
      (*section)[std::string(Trim(line.substr(0, equals)))] = Trim(line.substr(equals + 1));
    }
  }
  return sections;
}

std::string FormatSection(const std::string& name, const Section& section) {
  std::string text = "[" + name + "]\n";
  for (const auto& [key, value] : section) {
    if (!value.empty()) text += Join({key, value}, " = ") + "\n";
  }
  return text + "\n";
}

// Remotes such as crypt, alias and union refer to other remotes in these settings.
bool RefersToRemote(const Section& section, const std::string& other) {
  return std::ranges::any_of(section, [&](const auto& setting) {
    const auto& [key, value] = setting;
    if (key != "remote" && key != "upstreams") return false;
    return std::ranges::any_of(std::string_view(" =\""), [&, text = " " + value](char before) {
      return text.find(before + other + ":") != std::string::npos;
    });
  });
}

std::string SelectSections(const std::map<std::string, Section>& all, const std::string& first) {
  std::vector<std::string> names = {first};
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const Section& section = all.at(names[i]);
    text += FormatSection(names[i], section);
    for (const auto& [name, other] : all) {
      if (RefersToRemote(section, name) && std::ranges::count(names, name) == 0)
        names.push_back(name);
    }
  }
  return text;
}

// AWS's Go SDK, and therefore rclone, allows quotes and trailing comments.
std::string CleanAwsValue(std::string_view value) {
  for (const char* comment : {" #", " ;", "\t#", "\t;"})
    value = Trim(value.substr(0, value.find(comment)));
  const bool is_quoted = value.size() >= 2 && value.front() == value.back() &&
                         (value.front() == '"' || value.front() == '\'');
  return std::string(is_quoted ? value.substr(1, value.size() - 2) : value);
}

// Merges the selected profile from both AWS files. The credentials file takes precedence.
Result<Section> ReadAwsProfile(Files& files, const Variables& variables) {
  Section profile;
  const auto add = [&](const char* variable, const char* usual, const std::string& name) -> Status {
    std::string file = FirstValue(variables, {variable});
    if (file.empty()) file = FirstValue(variables, {"HOME"}) + usual;
    if (file == "/dev/null") return {};  // the usual way to disable an AWS file
    WARDEN_ASSIGN_OR_RETURN(const auto text, IfPresent(ReadTextFile(files, file, kIniBytesMax)));
    auto sections = ParseIni(text.value_or(""));
    // AWS's tools ignore the case of keys, but not of profile names.
    for (const auto& [key, value] : sections[name])
      profile.emplace(ToLower(key), CleanAwsValue(value));
    return {};
  };
  std::string name = FirstValue(variables, {"AWS_PROFILE"});
  if (name.empty()) name = "default";
  WARDEN_RETURN_IF_ERROR(add("AWS_SHARED_CREDENTIALS_FILE", "/.aws/credentials", name));
  WARDEN_RETURN_IF_ERROR(
      add("AWS_CONFIG_FILE", "/.aws/config", name == "default" ? name : "profile " + name));
  return profile;
}

// Only static keys are copied. SSO, roles and credential processes are left to rclone.
Status AddAwsProfile(Files& files, AccessSources& sources, Section& section) {
  WARDEN_ASSIGN_OR_RETURN(Section profile, ReadAwsProfile(files, sources.variables));
  sources.saved.settings.AddDefaults({.endpoint = profile["endpoint_url"],
                                      .region = profile["region"],
                                      .ca_file = profile["ca_bundle"]});
  const bool is_static = !profile["aws_access_key_id"].empty() && !profile.contains("role_arn");
  if (section.contains("env_auth") && is_static) {
    section.erase("env_auth");
    for (const char* key : {"access_key_id", "secret_access_key", "session_token"})
      section[key] = profile[std::string("aws_") + key];
  } else if (section.contains("env_auth")) {
    section["profile"] = FirstValue(sources.variables, {"AWS_PROFILE"});
  }
  if (section["session_token"].empty()) return {};
  return {Code::kInvalidArgument, "the AWS credentials have a session token, so they expire",
          "use a long-lived access key, or none if the host has an IAM role"};
}

// The service cannot read the operator's file, so it gets the key itself.
Status AddGoogleKey(Files& files, const Variables& variables, Section& section) {
  constexpr const char* kVariable = "GOOGLE_APPLICATION_CREDENTIALS";
  const std::string file = FirstValue(variables, {kVariable});
  if (file.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::string text,
                          ReadTextFile(files, file, kIniBytesMax).WithContext(kVariable));
  const Result<ParsedJson> key = ParseJson(text);
  if (!key.ok()) {
    return {Code::kInvalidArgument, file + " is not valid JSON",
            std::string("set ") + kVariable + " to a service account key"};
  }
  if (FindString(*key, "type") != "service_account") return {};
  section.erase("env_auth");
  section["service_account_credentials"] = DumpJson(Json(*key));
  return {};
}

// rclone reads these variables itself, but the service does not inherit them.
void AddAzurePrincipal(const Variables& variables, Section& section) {
  const Section principal = {{"tenant", FirstValue(variables, {"AZURE_TENANT_ID"})},
                             {"client_id", FirstValue(variables, {"AZURE_CLIENT_ID"})},
                             {"client_secret", FirstValue(variables, {"AZURE_CLIENT_SECRET"})}};
  const auto is_unset = [](const auto& option) { return option.second.empty(); };
  if (!section.contains("env_auth") || std::ranges::any_of(principal, is_unset)) return;
  section.erase("env_auth");
  section.insert(principal.begin(), principal.end());
}

Section SectionFromVariables(const AccessSources& sources) {
  const config::StorageSettings storage = offsite::ResolveStorage(
      sources.remote, sources.chosen, sources.variables, sources.saved.settings);
  return offsite::DefineRemote(sources.remote, storage, sources.variables);
}

Result<Section> MakeUrlSection(Files& files, AccessSources& sources) {
  const StorageScheme scheme = config::SchemeOf(sources.remote);
  Section section = SectionFromVariables(sources);
  if (scheme == StorageScheme::kAzure) AddAzurePrincipal(sources.variables, section);
  if (scheme == StorageScheme::kS3) WARDEN_RETURN_IF_ERROR(AddAwsProfile(files, sources, section));
  if (scheme == StorageScheme::kGcs)
    WARDEN_RETURN_IF_ERROR(AddGoogleKey(files, sources.variables, section));
  return section;
}

// Moves the storage settings out of an existing section, so that they are stored only once.
void AdoptUrlSection(AccessSources& sources, Section& section) {
  const StorageScheme scheme = config::SchemeOf(sources.remote);
  config::StorageSettings found;
  for (const config::StorageKey& key : config::kStorageKeys) {
    const auto entry = section.extract(std::string(key.OptionFor(scheme)));
    if (entry) found.*key.value = entry.mapped();
  }
  sources.saved.settings.AddDefaults(found);
  // As in other commands, a key in the environment comes first. Keys that expire stay out.
  Section defined = SectionFromVariables(sources);
  if (defined.contains("env_auth") || !defined["session_token"].empty()) return;
  defined.erase("type");
  section.erase("env_auth");
  for (const auto& [option, value] : defined) section[option] = value;
}

bool HasOnlyCredentials(Section section) {
  for (const char* option :
       {"type", "env_auth", "profile", "access_key_id", "secret_access_key", "session_token", "key",
        "sas_url", "tenant", "client_id", "client_secret", "service_account_credentials",
        "bucket_policy_only"}) {
    section.erase(option);
  }
  return section.empty();
}

Status ExplainMissingRemote(const AccessSources& sources, const Result<std::string>& text) {
  if (!text.ok()) {
    return {Code::kInvalidArgument,
            "the rclone configuration cannot be read: " + text.error().message(),
            "run `rclone config`, specify its file with --rclone-config, or give a URL that starts "
            "with s3://, gs:// or azblob://"};
  }
  std::vector<std::string> names;
  for (const auto& [name, section] : ParseIni(*text)) names.push_back(name);
  return {Code::kInvalidArgument,
          sources.rclone_config.string() + " has no remote " +
              ToSingleLine(offsite::RemoteName(sources.remote), 64) +
              (names.empty() ? "" : ", but only " + Join(names, ", ")),
          "add it with `rclone config`, or give a URL that starts with s3://, gs:// or azblob://"};
}

// Appends the certificates in `file`. A private key in the same file is left out.
Status AddCertificates(Files& files, const std::string& file, std::string& pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  constexpr std::string_view kEnd = "-----END CERTIFICATE-----";
  std::error_code ignored;
  if (file.empty() || std::filesystem::equivalent(file, SystemRoots(), ignored)) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::string text,
                          ReadTextFile(files, file, kIniBytesMax).WithContext("the storage CA"));
  std::size_t begin = text.find(kBegin);
  if (text.find(kEnd, begin) == std::string::npos)
    return {Code::kInvalidArgument, file + " has no certificate",
            "give the storage CA in PEM format"};
  for (std::size_t end = text.find(kEnd, begin); end != std::string::npos;
       end = text.find(kEnd, begin)) {
    const std::string certificate = text.substr(begin, end + kEnd.size() - begin) + "\n";
    if (pem.find(certificate) == std::string::npos) pem += certificate;
    begin = text.find(kBegin, end);
  }
  return {};
}

}  // namespace

Result<offsite::PortableStorage> ResolvePortable(Files& files, const AccessSources& sources) {
  offsite::PortableStorage storage = sources.saved;
  storage.settings = offsite::ResolveStorage(sources.remote, sources.chosen, sources.variables,
                                             sources.saved.settings);
  // The shell's CA is trusted in addition to the saved one, because it may be unrelated.
  WARDEN_RETURN_IF_ERROR(AddCertificates(files, storage.settings.ca_file, storage.ca_pem));
  storage.settings.ca_file.clear();
  return storage;
}

Result<StorageAccess> ResolveAccess(Files& files, AccessSources sources) {
  WARDEN_RETURN_IF_ERROR(config::CheckNoCredentials(sources.remote).WithContext("--destination"));
  const Result<std::string> text = ReadTextFile(files, sources.rclone_config, kIniBytesMax);
  StorageAccess access{.has_other_options = true};
  // Only rclone can read a file that it has encrypted.
  if (text.ok() && text->find("RCLONE_ENCRYPT_V0:") != std::string::npos) {
    access.rclone_config = *text;
    WARDEN_ASSIGN_OR_RETURN(access.storage, ResolvePortable(files, sources));
    return access;
  }

  std::map<std::string, Section> sections = ParseIni(text.ok() ? *text : "");
  const std::string name = offsite::RemoteName(sources.remote);
  const bool is_url = offsite::IsUrl(sources.remote);
  const bool is_new = !sections.contains(name);
  if (is_new && !is_url) return ExplainMissingRemote(sources, text);
  Section& section = sections[name];
  if (is_new) {
    WARDEN_ASSIGN_OR_RETURN(section, MakeUrlSection(files, sources));
  } else if (is_url) {
    AdoptUrlSection(sources, section);
  } else {
    // A named remote keeps its endpoint, which is needed here only to choose the proxy.
    sources.saved.settings.endpoint = FirstValue(section, {"endpoint", "url"});
  }
  WARDEN_ASSIGN_OR_RETURN(access.storage, ResolvePortable(files, sources));
  config::StorageSettings& settings = access.storage.settings;
  if (!is_url) settings.endpoint.clear();
  if (is_new && config::SchemeOf(sources.remote) == StorageScheme::kS3)
    settings.AddDefaults({.provider = settings.endpoint.empty() ? "AWS" : "Other"});
  access.rclone_config = SelectSections(sections, name);
  access.has_other_options = !is_url || !HasOnlyCredentials(section);
  return access;
}

}  // namespace warden::setup
