#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "exporter/base/text_file.h"
#include "exporter/cli/command.h"
#include "exporter/cli/output/output.h"
#include "exporter/config/yaml.h"
#include "exporter/setup/rule_overrides.h"

namespace warden::cli {
namespace {

struct RulesFlags {
  std::string overrides;
  std::string directory;
};

Result<setup::PrometheusRules> LoadBaseRules(Files& files, const std::string& directory) {
  WARDEN_ASSIGN_OR_RETURN(setup::PrometheusRules rules, setup::LoadBuiltInRules());
  if (!directory.empty()) WARDEN_RETURN_IF_ERROR(setup::KeepRunbookLinks(files, directory, rules));
  return rules;
}

Result<setup::PrometheusRules> ApplyOverridesFile(Files& files, setup::PrometheusRules rules,
                                                  const std::string& path) {
  if (path.empty()) return rules;
  WARDEN_ASSIGN_OR_RETURN(const std::string yaml, ReadTextFile(files, path, config::kFileBytesMax));
  return setup::ApplyRuleOverrides(std::move(rules), yaml, path);
}

Status WriteRuleFile(Files& files, const Files::Path& path, const std::string& content) {
  WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, path));
  if (exists) return EditAtomically(files, path, content);
  WARDEN_RETURN_IF_ERROR(WriteAtomically(files, path, content));
  // New files are private, but Prometheus runs as another user.
  std::error_code error;
  std::filesystem::permissions(path, static_cast<std::filesystem::perms>(0644), error);
  if (!error) return {};
  return {Code::kUnknown,
          fmt::format("cannot make {} readable: {}", path.string(), error.message())};
}

int RunRules(Console& console, const RulesFlags& flags) {
  PosixFiles files;
  Result<setup::PrometheusRules> rules = LoadBaseRules(files, flags.directory);
  if (!rules.ok())
    return ExitCode(console, rules.error().AndRemedy("--directory must be a readable directory"));
  rules = ApplyOverridesFile(files, *std::move(rules), flags.overrides);
  if (!rules.ok()) return Fail(console, kUsage, rules.error());
  if (flags.directory.empty()) {
    console.out << setup::FormatRules(*rules);
    return kSuccess;
  }
  for (const std::string& name : setup::RuleFileNames()) {
    setup::PrometheusRules in_file = *rules;
    std::erase_if(in_file, [&](const setup::PrometheusRule& rule) { return rule.file != name; });
    const Files::Path path = Files::Path(flags.directory) / name;
    const Status written = WriteRuleFile(files, path, setup::FormatRules(in_file));
    if (!written.ok())
      return ExitCode(console, written.AndRemedy("--directory must exist and be writable"));
    console.out << fmt::format("Wrote {}\n", path.string());
  }
  console.out << "Check the files with `promtool check rules`, then reload Prometheus.\n";
  return kSuccess;
}

}  // namespace

Run DeclareRules(CLI::App& app) {
  auto flags = std::make_shared<RulesFlags>();
  app.add_option("--overrides", flags->overrides, "Apply these changes; see `help alerts`")
      ->type_name("FILE");
  app.add_option("--directory", flags->directory,
                 "Replace the two rule files here instead of printing the rules")
      ->type_name("DIR");
  return [flags](Console& console) { return RunRules(console, *flags); };
}

}  // namespace warden::cli
