#include "exporter/cli/suggestions.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/config/problems.h"

namespace warden::cli {
namespace {

struct Synonym {
  std::string_view typed;  // alternatives are separated by "|"
  std::string_view meant;
};

// What restic, kubectl, Velero and pgBackRest call these commands.
constexpr auto kCommandSynonyms = std::to_array<Synonym>({
    {"backups|snapshots|list|ls|snapshot list|snapshot ls", "backup list"},
    {"offsite|off-site|destination|destinations|remote|copies", "backup list --destination NAME"},
    {"backup restore|rollback|repair", "recover"},
    {"restore latest", "recover --from latest --dry-run"},
    {"undelete", "keys restore KEY --before-deletion"},
    {"undo", "recover --undo"},
    {"backup test|test|restore test|restore-test", "drill"},
    {"backup now|backup new|backup run|backup save|backup start|snapshot create", "backup take"},
    {"backup info|backup describe|backup inspect", "backup show"},
    {"backup check", "backup verify"},
    {"backup forget|backup expire", "backup delete"},
    {"backup hold|backup keep", "backup pin"},
    {"backup upload|backup push|backup sync", "backup copy"},
    {"backup download|backup pull", "backup fetch"},
    {"backup status|info|stats|leader|size", "status"},
    {"diff|backup diff|backup compare", "snapshot diff BACKUP-ID latest"},
    {"keys list|keys ls|backup keys|backup contents|backup browse", "snapshot keys BACKUP-ID"},
    {"backup get|backup cat", "keys show KEY --from BACKUP-ID"},
    {"backup export", "backup fetch"},
    {"backup schedule|backup policy|backup retention|schedule|retention", "check-config --print"},
    {"run|start|server", "serve"},
    {"install|setup", "init"},
    {"validate", "check-config"},
    {"config|show-config|print-config", "check-config --print"},
    {"compact", "defragment"},
});

// These apply in every group that has the command.
constexpr auto kVerbSynonyms = std::to_array<Synonym>({
    {"log", "history"},
    {"rm|remove|del", "delete"},
    {"rm|delete|del", "remove"},
    {"get|cat", "show"},
    {"stop", "end"},
    {"restore", "extract"},
});

// The first word of `meant` is a flag that the command must have.
constexpr auto kFlagSynonyms = std::to_array<Synonym>({
    {"-o|--output", "-w json"},
    {"--file|--backup|--snapshot|--id", "--from FILE|BACKUP-ID"},
    {"--out|--file", "--output FILE"},
    {"--debug", "--verbose"},
    {"-v|-V", "--version"},
    {"--config-file", "--config.file FILE"},
    {"--preview|-n", "--dry-run"},
    {"--show|--dump", "--print"},
    {"--keep|--ttl", "--pin DURATION"},
    {"--keep|--ttl|--until|--duration", "--for DURATION"},
    {"--note|--message|-m|--comment|--description|--tag|--label|--name", "--reason TEXT"},
    {"--time|--at|--before|--target-time", "--at-time TIME"},
    {"--revision|--rev", "--at-revision REVISION"},
    {"--repo|--repository|--remote", "--destination"},
});

bool IsSynonymOf(const Synonym& synonym, std::string_view typed) {
  return std::ranges::count(Split(synonym.typed, '|'), typed) > 0;
}

std::vector<const CLI::App*> ListShownCommands(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* each) { return !each->get_group().empty(); });
}

// Returns the words after the program's name.
std::string FindMeantCommand(const CLI::App& app, const std::string& word) {
  const std::string group = app.get_parent() == nullptr ? "" : app.get_name() + " ";
  for (const Synonym& each : kCommandSynonyms) {
    if (IsSynonymOf(each, group + word)) return std::string(each.meant);
  }
  std::vector<std::string_view> names;
  for (const CLI::App* each : ListShownCommands(app)) names.emplace_back(each->get_name());
  for (const Synonym& each : kVerbSynonyms) {
    if (IsSynonymOf(each, word) && std::ranges::count(names, each.meant) > 0)
      return group + std::string(each.meant);
  }
  // The name of the group may have been left out, as in `etcd-warden verify`.
  for (const CLI::App* parent : ListShownCommands(app)) {
    if (std::ranges::count(ListShownCommands(*parent), word, &CLI::App::get_name) > 0)
      return parent->get_name() + " " + word;
  }
  const std::string_view nearest = config::NearestWord(word, names);
  return nearest.empty() ? "" : group + std::string(nearest);
}

}  // namespace

std::string SuggestForCommand(const CLI::App& app, const std::string& word) {
  const std::string meant = FindMeantCommand(app, word);
  return meant.empty() ? "" : fmt::format("did you mean `etcd-warden {}`?", meant);
}

std::string SuggestForFlag(const CLI::App& app, const std::string& flag) {
  for (const Synonym& each : kFlagSynonyms) {
    const std::string name(Split(each.meant, ' ').front());
    if (IsSynonymOf(each, flag) && app.get_option_no_throw(name) != nullptr)
      return fmt::format("did you mean {}?", each.meant);
  }
  if (!flag.starts_with("--")) return "";
  std::vector<std::string_view> names;
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue;
    if (!option->get_lnames().empty()) names.emplace_back(option->get_lnames().front());
  }
  const std::string_view nearest = config::NearestWord(std::string_view(flag).substr(2), names);
  return nearest.empty() ? "" : fmt::format("did you mean --{}?", nearest);
}

}  // namespace warden::cli
