#include "exporter/cli/suggestions.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/cli/spelling.h"
#include "exporter/config/problems.h"

namespace warden::cli {
namespace {

struct Synonym {
  std::string_view typed;  // alternatives are separated by "|"
  std::string_view meant;
};

// Commands of etcdctl, etcdutl and kubectl that etcd-warden does not have, and tasks that need a
// short explanation.
struct OtherCommand {
  std::string_view name;  // alternatives are separated by "|"
  const char* advice;
};
constexpr const char* kUseEtcdctl = "use etcdctl; etcd-warden is not a general-purpose etcd client";
constexpr const char* kUseEtcdctlForUsers = "use etcdctl to manage users and roles";
constexpr auto kOtherCommands = std::to_array<OtherCommand>({
    {"get",
     "use etcdctl for current values, and `etcd-warden keys show KEY --from BACKUP-ID` for earlier "
     "ones"},
    {"put", "use etcdctl; `etcd-warden keys restore` only writes values from backups"},
    {"del|keys del|keys delete|keys put", kUseEtcdctl},
    {"txn", kUseEtcdctl},
    {"lease", kUseEtcdctl},
    {"lock", kUseEtcdctl},
    {"elect", kUseEtcdctl},
    {"watch", "use etcdctl to watch live changes, and `etcd-warden keys history` for past changes"},
    {"auth", kUseEtcdctlForUsers},
    {"user", kUseEtcdctlForUsers},
    {"role", kUseEtcdctlForUsers},
    {"compact|compaction",
     "use `etcd-warden defragment --compact-after 5m`, which also frees the space"},
    {"alarm disarm|alarm clear|alarm reset",
     "use `etcd-warden defragment` for NOSPACE, and `etcd-warden member replace` for CORRUPT; "
     "both clear the alarm after fixing its cause"},
    {"check", "use `etcd-warden doctor` to find problems, and etcdctl for load tests"},
    {"hashkv", "use `etcd-warden endpoint hashkv`, or `etcd-warden snapshot status` for a file"},
    {"make-mirror", "use etcdctl; `etcd-warden keys restore --into-another-cluster` copies once"},
    {"downgrade", "use etcdctl, and run `etcd-warden backup take` first"},
    {"alert|alerts",
     "`etcd-warden status` shows the current problems. Prometheus and Alertmanager send the "
     "alerts; `etcd-warden help getting-started` has the steps to set them up and test them"},
    {"notify|notifications|prometheus|alertmanager|webhook|alert test|alerts test|alerts setup",
     "etcd-warden sends no notifications itself; Prometheus and Alertmanager do. "
     "`etcd-warden doctor --verbose` prints their settings. To test "
     "them, run `amtool alert add EtcdWardenTest backup=true test=true etcd_cluster=NAME "
     "--alertmanager.url=URL`, which should notify you and trigger a backup"},
    {"configure|config set|config edit|config reload|set|edit|retention set|schedule set",
     "edit the configuration file, by default /etc/etcd-warden/etcd-warden.yaml. Then run "
     "`sudo etcd-warden check-config && sudo systemctl reload etcd-warden`"},
    {"destination add|destinations add|remote add|offsite add",
     "`etcd-warden help destinations` has the steps"},
    {"encrypt|encryption|backup encrypt",
     "`etcd-warden init --encrypt` encrypts the off-site copies; for an existing destination, see "
     "`etcd-warden help encryption`"},
    {"daemon", "`etcd-warden status` shows whether it is running, and `etcd-warden serve` runs it"},
    {"events|event|jobs|incidents|backup jobs|backup events|backup log|backup logs",
     "`etcd-warden status --verbose` lists the recent jobs and incidents"},
    {"history",
     "`etcd-warden keys history KEY` lists the changes to a key, and `etcd-warden status "
     "--verbose` the recent jobs and incidents"},
    {"log|logs",
     "`etcd-warden status --verbose` lists the recent jobs and incidents; the service's full log "
     "is in `journalctl -u etcd-warden`"},
    {"schedule|schedules|backup schedule|backup schedules|backup next",
     "`etcd-warden backup list` shows when the next backup is due; the schedules are in the "
     "configuration"},
    {"cert|certs|certificate|certificates|tls",
     "`etcd-warden doctor --verbose` shows when the certificates expire"},
    {"metrics|ui|web|dashboard",
     "the daemon serves its status page and /metrics, by default at http://localhost:12379/"},
    {"reload", "run `sudo systemctl reload etcd-warden`, or send SIGHUP to the daemon"},
    {"stop|restart",
     "use systemctl for the service. To restart an etcd member without alerts, first run "
     "`etcd-warden maintenance start`"},
    {"upgrade", "see `etcd-warden help upgrading`, or `help planned-maintenance` for etcd itself"},
    {"migrate", "use etcdutl, and run `etcd-warden backup take` first"},
});

// What restic, kubectl, Velero and pgBackRest call these commands.
constexpr auto kCommandSynonyms = std::to_array<Synonym>({
    {"backups|snapshots|list|ls|snapshot list|snapshot ls|backup history", "backup list"},
    {"backup size|backup stats|get backup|get snapshot", "backup list"},
    {"offsite|off-site|destination|destinations|remote|copies", "backup list --destination NAME"},
    {"backup offsite|backup destinations|backup copies", "backup list --destination NAME"},
    {"backup restore|rollback|repair", "recover"},
    {"restore latest", "recover --from latest --dry-run"},
    {"undelete|keys undelete|keys recover|restore key|restore keys", "keys restore KEY"},
    {"keys revert|keys rollback", "keys restore KEY --before-change"},
    {"undo", "recover --undo"},
    {"backup test|backup drill|test|restore test|restore-test|restore-drill", "drill"},
    {"drills", "drill --history"},
    {"backup now|backup new|backup run|backup save|backup start|backup create", "backup take"},
    {"snapshot create|snapshot take", "backup take"},
    {"backup info|backup describe|backup inspect|describe|inspect", "backup show BACKUP-ID"},
    {"backup latest|backup last", "backup show latest"},
    {"snapshot info|snapshot inspect|snapshot describe|snapshot show", "snapshot status FILE"},
    {"backup check", "backup verify"},
    {"backup forget|backup expire|forget|snapshot delete|snapshot rm", "backup delete"},
    {"backup hold|backup keep|backup protect|backup lock", "backup pin"},
    {"backup upload|backup push|backup sync|upload", "backup copy"},
    {"backup download|backup pull|backup export|download", "backup fetch"},
    {"backup status|info|stats|leader|size|quota|db|cluster|cluster-info", "status"},
    {"member status|member health|member leader|maintenance status|maintenance list", "status"},
    {"node|nodes", "member list"},
    {"leader move|leader transfer|leader set|move leader|transfer leader", "move-leader MEMBER"},
    {"transfer-leader|member move-leader|failover|switchover", "move-leader MEMBER"},
    {"drain|cordon|maintenance on|maintenance enable|maintenance begin", "maintenance start"},
    {"uncordon|maintenance off|maintenance disable", "maintenance end"},
    {"alarms", "alarm list"},
    {"endpoints", "endpoint status"},
    {"diff|backup diff|backup compare", "snapshot diff BACKUP-ID latest --keys"},
    {"changes|keys changes", "keys history --since 1h"},
    {"du|usage|prefixes|keys du|keys size|keys usage|keys count|keys stats", "keys top --space"},
    {"keys sizes|keys space", "keys top --space"},
    {"keys list|keys ls", "snapshot keys latest"},
    {"backup keys|backup contents|backup browse", "snapshot keys BACKUP-ID"},
    {"backup get|backup cat", "keys show KEY --from BACKUP-ID"},
    {"backup policy|backup retention|retention", "backup prune --dry-run --explain"},
    {"run|start|server", "serve"},
    {"install|setup", "init"},
    {"validate|config validate|config check", "check-config"},
    {"config|show-config|print-config", "check-config --print"},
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
    {"--size|--sizes|--usage", "--space"},
    {"--follow|-f", "--watch"},
    {"--offsite|--off-site", "--destination NAME"},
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

bool IsAmong(std::string_view alternatives, std::string_view typed) {
  return std::ranges::count(Split(alternatives, '|'), typed) > 0;
}

bool IsSynonymOf(const Synonym& synonym, std::string_view typed) {
  return IsAmong(synonym.typed, typed);
}

std::string FindCommandSynonym(const std::string& typed) {
  for (const Synonym& each : kCommandSynonyms) {
    if (IsSynonymOf(each, typed)) return std::string(each.meant);
  }
  return "";
}

std::string FormatDidYouMean(const std::string& meant) {
  return meant.empty() ? "" : fmt::format("did you mean `etcd-warden {}`?", meant);
}

std::vector<const CLI::App*> ListShownCommands(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* each) { return !each->get_group().empty(); });
}

// Returns the likely command without the binary's name, or an empty string.
std::string FindMeantCommand(const CLI::App& app, const std::string& word) {
  const std::string group = app.get_parent() == nullptr ? "" : app.get_name() + " ";
  if (std::string meant = FindCommandSynonym(group + word); !meant.empty()) return meant;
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
  return FormatDidYouMean(FindMeantCommand(app, word));
}

std::string SuggestForWords(const CLI::App& root, const std::string& first,
                            const std::string& second) {
  if (const std::string meant = FindCommandSynonym(first + " " + second); !meant.empty())
    return FormatDidYouMean(meant);
  if (std::string advice = AdviseOnTask(first + " " + second); !advice.empty()) return advice;
  // With kubectl, the verb comes first.
  const bool only_reads = IsAmong("get|list|ls|show|describe|view|print|check", first);
  const CLI::App* group = FindCommandGroup(root, second);
  if (group != nullptr && first != "get") {
    if (std::string hint = SuggestForCommand(*group, first); !hint.empty()) return hint;
  }
  if (!only_reads) return "";
  if (group != nullptr && IsAmong("member|alarm", group->get_name()))
    return FormatDidYouMean(group->get_name() + " list");
  if (IsAmong("status|health|version", second)) return FormatDidYouMean(second);
  const std::string meant = FindCommandSynonym(second);
  return meant.empty() ? AdviseOnTask(second) : FormatDidYouMean(meant);
}

std::string AdviseOnTask(const std::string& typed) {
  for (const OtherCommand& each : kOtherCommands) {
    if (IsAmong(each.name, typed)) return each.advice;
  }
  return "";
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
