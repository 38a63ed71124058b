// `keys diff`: what has changed between two times.
#include <memory>
#include <ostream>

#include "exporter/cli/command.h"
#include "exporter/cli/flags/key_flags.h"
#include "exporter/cli/output/output.h"

namespace warden::cli {
namespace {

struct KeysDiffFlags {
  SelectorFlags selector;
  history::Period period;
  bool patch = false;
  ShowFlags show;
  HistorySourceFlags past;
  FormatFlag format;
};

using KeyChanges = std::map<std::string, mvcc::Change>;
using Patches = std::map<std::string, Result<std::string>>;

Result<Patches> MakePatches(const KeyChanges& changes, const history::State& before,
                            const history::State& after, const history::ShowOptions& options,
                            const std::stop_token& stop) {
  Patches patches;
  if (changes.empty()) return patches;
  kubernetes::Selector changed;
  for (const auto& each : changes) changed.names.insert(each.first);
  WARDEN_ASSIGN_OR_RETURN(const history::Values old_values,
                          history::ReadValues(before, changed, stop));
  WARDEN_ASSIGN_OR_RETURN(const history::Values new_values,
                          history::ReadValues(after, changed, stop));
  for (const std::string& key : changed.names) {
    const auto find_in = [&](const history::Values& values) {
      return values.contains(key) ? &values.at(key) : nullptr;
    };
    patches.emplace(key,
                    history::DiffValues(key, find_in(old_values), find_in(new_values), options));
  }
  return patches;
}

Status PrintKeyChanges(Console& console, Format format, const KeyChanges& changes,
                       const Patches& patches) {
  Json json = Json::array();
  Status failure;
  for (const auto& [key, change] : changes) {
    const std::string name = mvcc::PrintableKey(key);
    const auto patch = patches.find(key);
    const bool has_patch = patch != patches.end() && patch->second.ok();
    if (patch != patches.end() && !has_patch) failure = patch->second.error().WithContext(name);
    if (format == Format::kJson) {
      json.push_back({{"change", mvcc::ChangeName(change)}, {"key", name}});
      if (has_patch) json.back()["diff"] = *patch->second;
    } else if (has_patch) {
      console.verbatim() << "--- " << (change == mvcc::Change::kAdded ? "/dev/null" : name)
                         << "\n+++ " << (change == mvcc::Change::kRemoved ? "/dev/null" : name)
                         << "\n"
                         << *patch->second;
    } else {
      console.verbatim() << mvcc::ChangeName(change) << "\t" << name << "\n";
    }
  }
  if (format == Format::kJson) console.verbatim() << DumpJson(json, 2) << "\n";
  return failure;
}

Status RunKeysDiff(Console& console, const KeysDiffFlags& flags) {
  if (!flags.period.since.given()) {
    return {Code::kInvalidArgument, "--since or --since-revision is required",
            "add a time, as in --since 1h, or compare a backup with the newest state: "
            "`snapshot diff BACKUP-ID latest`"};
  }
  WARDEN_ASSIGN_OR_RETURN(kubernetes::Selector selector, flags.selector.Read());
  WARDEN_ASSIGN_OR_RETURN(const history::ShowOptions options, flags.show.Read());
  WARDEN_ASSIGN_OR_RETURN(const auto source, flags.past.Open(console));
  const Env env = source->env();
  recovery_point::Request request = source->request;
  request.target = flags.period.since;
  WARDEN_ASSIGN_OR_RETURN(const history::State before, history::State::Open(request, env));
  request.target = flags.period.until;
  WARDEN_ASSIGN_OR_RETURN(const history::State after, history::State::Open(request, env));
  for (const history::State* state : {&before, &after}) {
    WARDEN_RETURN_IF_ERROR(history::DefineTypes(*state, options.encryption, env.stop, selector));
  }
  Note(console, "comparing " + before.Name() + " with " + after.Name());
  WARDEN_ASSIGN_OR_RETURN(const KeyChanges changes,
                          history::DiffStates(before, after, selector, env.stop));
  // An unchanged key exists in both states, so checking the later state is enough.
  kubernetes::NameCheck names(selector);
  for (const auto& each : changes) names.See(each.first);
  WARDEN_RETURN_IF_ERROR(history::CheckNames(after, std::move(names), env.stop));
  const bool is_single_key = changes.size() == 1 && selector.names.size() == 1 &&
                             (selector.type.empty() || changes.begin()->first.starts_with('/'));
  Patches patches;
  if (flags.patch || is_single_key) {
    WARDEN_ASSIGN_OR_RETURN(patches, MakePatches(changes, before, after, options, env.stop));
  }
  if (changes.empty()) Note(console, "no selected key differs, or no key matches the selection");
  return PrintKeyChanges(console, flags.format.format(), changes, patches);
}

}  // namespace

Run DeclareKeysDiff(CLI::App& app) {
  auto flags = std::make_shared<KeysDiffFlags>();
  flags->selector.Declare(app, "Compare");
  DeclarePeriod(app, flags->period, "This flag or --since-revision is required");
  app.add_flag("--patch", flags->patch, "Print unified diffs even if several keys are selected");
  flags->show.Declare(app);
  flags->past.Declare(app);
  flags->format.Declare(app, kTextFormats);
  app.footer(
      "Prints a unified diff for a single key, or a list of changes for several. Works\n"
      "without a running cluster and hides Secret values by default. Exits with 0 even if\n"
      "there are differences.");
  return [flags](Console& console) { return ExitCode(console, RunKeysDiff(console, *flags)); };
}

}  // namespace warden::cli
