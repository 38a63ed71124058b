#include "exporter/setup/earlier_chart.h"

#include <absl/strings/str_split.h>

#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/key_text.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/config/yaml.h"
#include "exporter/setup/chart_files.h"
#include "exporter/setup/key_file.h"

namespace warden::setup {
namespace {

Result<ParsedJson> ReadChartSecrets(Files& files, const Files::Path& path) {
  ParsedJson secrets = ParsedJson::object();
  WARDEN_ASSIGN_OR_RETURN(const auto text, IfPresent(ReadTextFile(files, path, kChartBytesMax)));
  if (!text) return secrets;
  // The parser's error could quote a secret.
  const Status invalid(Code::kInvalidArgument, path.string() + " is not as prepare-chart wrote it",
                       "move it away to generate it again with the same keys");
  const std::vector<std::string> documents = absl::StrSplit(*text, "\n---\n");
  for (const std::string& document : documents) {
    config::Problems ignored;
    const auto root = config::ReadYaml(document + "\n", ignored);
    const config::TreeNode* kind = root == nullptr ? nullptr : root->Find("kind");
    if (kind == nullptr) return invalid;
    if (kind->text != "Secret") continue;
    const config::TreeNode* metadata = root->Find("metadata");
    const config::TreeNode* name = metadata == nullptr ? nullptr : metadata->Find("name");
    const config::TreeNode* data = root->Find("stringData");
    if (name == nullptr || data == nullptr || !name->text.starts_with(kChartSecretPrefix))
      return invalid;
    const std::string key = name->text.substr(std::string_view(kChartSecretPrefix).size());
    for (const config::TreeNode& each : data->children) secrets[key][each.key] = each.text;
  }
  return secrets;
}

}  // namespace

Result<std::optional<EarlierChart>> ReadEarlierChart(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.ListNames(directory)));
  if (!entries || entries->empty()) return std::optional<EarlierChart>();
  const Files::Path path = directory / kKeyFileName;
  WARDEN_ASSIGN_OR_RETURN(const auto text, IfPresent(ReadTextFile(files, path, kChartBytesMax)));
  if (!text) {
    return Status(Code::kInvalidArgument,
                  directory.string() + " is not empty, and has no " + kKeyFileName,
                  "copy the key file back to keep the keys. Choose a new directory only for a new "
                  "installation");
  }

  // After a rotation, only the user knows which keys are current.
  const std::size_t comment = text->find(kFilesKeyComment);
  EarlierChart earlier{.shared_keys = text->substr(0, comment)};
  const KeyText shared = ParseKeyText(earlier.shared_keys);
  const KeyText all = ParseKeyText(*text);
  if (shared.age_identities.size() != 1 || all.age_identities.size() != 2 ||
      shared.manifest_keys.size() != 1 || all.manifest_keys.size() != 1) {
    return Status(Code::kInvalidArgument,
                  path.string() + " does not have exactly the keys that prepare-chart generates",
                  std::string("edit ") + kChartValuesName + " instead");
  }
  earlier.backups_key = all.age_identities.front();
  earlier.files_key = all.age_identities.back();
  WARDEN_ASSIGN_OR_RETURN(earlier.secrets, ReadChartSecrets(files, directory / kChartSecretsName));

  const std::optional<std::string> in_secret =
      FindString(earlier.secrets.value("key", ParsedJson::object()), kKeyFileName);
  if (!in_secret) return std::optional(std::move(earlier));
  const KeyText used = ParseKeyText(*in_secret);
  if (used.manifest_keys == shared.manifest_keys && used.age_identities == shared.age_identities)
    return std::optional(std::move(earlier));
  return Status(Code::kInvalidArgument,
                path.string() + " and " + kChartSecretsName + " have different keys",
                "use the two files from the same run");
}

}  // namespace warden::setup
