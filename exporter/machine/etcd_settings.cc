#include "exporter/machine/etcd_settings.h"

#include <memory>

#include "exporter/base/text.h"
#include "exporter/config/yaml.h"

namespace warden::machine {
namespace {

const std::string* Look(const ProgramFlags& settings, std::string_view name) {
  const auto found = settings.find(name);
  return found == settings.end() ? nullptr : &found->second;
}

}  // namespace

ProgramFlags ReadFlags(const std::vector<std::string>& words) {
  ProgramFlags flags;
  for (std::size_t i = 0; i < words.size(); ++i) {
    std::string_view word = words[i];
    if (!word.starts_with('-')) continue;
    word.remove_prefix(word.starts_with("--") ? 2 : 1);
    const std::size_t equals = word.find('=');
    if (equals != std::string_view::npos) {
      flags[std::string(word.substr(0, equals))] = word.substr(equals + 1);
      continue;
    }
    const bool has_value = i + 1 < words.size() && !words[i + 1].starts_with('-');
    flags[std::string(word)] = has_value ? words[i + 1] : "true";
  }
  return flags;
}

std::string EtcdVariable(std::string_view flag) {
  std::string variable = "ETCD_";
  for (const char c : flag) {
    variable += c == '-' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return variable;
}

const std::string* EtcdSettings::Find(std::string_view flag) const {
  if (file) return Look(*file, flag);
  if (const std::string* value = Look(flags, flag)) return value;
  const std::string* variable = Look(environment, EtcdVariable(flag));
  return variable == nullptr || variable->empty() ? nullptr : variable;
}

std::string EtcdSettings::Get(std::string_view flag) const {
  const std::string* value = Find(flag);
  return value == nullptr ? "" : *value;
}

std::vector<std::string> EtcdSettings::GetList(std::string_view flag) const {
  const std::string value = Get(flag);
  std::vector<std::string> parts;
  for (const std::string_view part : Split(value, ',')) {
    if (!Trim(part).empty()) parts.emplace_back(Trim(part));
  }
  return parts;
}

bool EtcdSettings::IsOn(std::string_view flag) const {
  const std::string value = ToLower(Get(flag));
  return value == "1" || value == "t" || config::ParseOldBoolean(value).value_or(false);
}

Result<ProgramFlags> ParseEtcdFile(std::string_view text, std::string_view file) {
  config::Problems problems;
  const std::unique_ptr<const config::TreeNode> root = config::ReadYaml(text, problems);
  if (const config::TreeNode* merged = root == nullptr ? nullptr : root->Find("<<")) {
    problems.Add(merged->key_at, "<<", "merges other keys");
  }
  WARDEN_RETURN_IF_ERROR(problems.ToStatus(file));
  ProgramFlags settings;
  if (root == nullptr) return settings;
  for (const config::TreeNode& setting : root->children) {
    // etcd reads the keys without regard to case.
    if (setting.kind == config::Kind::kText) settings[ToLower(setting.key)] = setting.text;
    const bool is_peer = setting.key == "peer-transport-security";
    if (!is_peer && setting.key != "client-transport-security") continue;
    for (const config::TreeNode& each : setting.children) {
      std::vector<std::string> values;
      for (const config::TreeNode& item : each.children) values.push_back(item.text);
      const bool is_allow_list = each.key.starts_with("allowed-");
      settings[std::string(is_peer         ? "peer-"
                           : is_allow_list ? "client-"
                                           : "") +
               (is_allow_list ? "cert-" : "") + each.key] = each.text + Join(values, ",");
    }
  }
  return settings;
}

}  // namespace warden::machine
