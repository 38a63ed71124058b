#include <memory>
#include <ostream>
#include <string>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/config_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/config/web.h"
#include "exporter/doctor/setup.h"

namespace warden::cli {
namespace {

struct CheckConfigFlags {
  std::string file;
  std::string web_file;
  bool prints = false;
  FormatFlag format;
};

int RunCheckConfig(Console& console, const CheckConfigFlags& flags) {
  PosixFiles files;
  // The sample of a package counts here, because the service runs with it.
  const bool has_sample =
      flags.file.empty() && setup::FindConfigFile(files).empty() &&
      Exists(files, setup::kInstalledConfig).IgnoreError("FindConfigFile has just read it") == true;
  const Result<std::string> file =
      ChooseConfigFile(has_sample ? setup::kInstalledConfig : flags.file, console);
  if (!file.ok()) return Fail(console, kUsage, file.error());
  const doctor::ConfigReport report = doctor::CheckConfigFile(*file, SystemClock());
  const Status web = flags.web_file.empty() ? Status() : config::CheckWebConfig(flags.web_file);
  std::vector<std::string> messages = report.messages;
  if (!web.ok()) messages.push_back(web.message());
  const bool is_ok = report.is_usable && web.ok();
  for (const std::string& line : messages) console.err << line << "\n";
  std::string shown;
  if (flags.prints && report.is_usable) {
    const Result<config::ValidConfig> config = config::Load(*file);
    if (!config.ok()) return Fail(console, kUsage, config.error());
    shown = config->shown();
  }
  if (flags.format.format() == Format::kJson) {
    Json json = {{"file", *file},
                 {"ok", is_ok},
                 {"clusters", report.clusters},
                 {"warnings", report.warnings},
                 {"messages", messages}};
    if (!shown.empty()) json["yaml"] = shown;
    PrintLine(console, Format::kJson, "", json);
    return is_ok ? kSuccess : kUsage;
  }
  if (flags.prints) {
    console.verbatim() << shown;
    if (console.is_screen() && !shown.empty()) {
      console.verbatim() << "# Omitted keys have their defaults: etcd-warden help configuration\n";
    }
    return is_ok ? kSuccess : kUsage;
  }
  if (report.is_usable) {
    console.out << *file << ": ok, " << Count(report.clusters, "cluster")
                << (report.warnings == 0 ? "" : ", " + Count(report.warnings, "warning")) << "\n";
  }
  if (!flags.web_file.empty() && web.ok()) console.out << flags.web_file << ": ok\n";
  return is_ok ? kSuccess : kUsage;
}

}  // namespace

Run DeclareCheckConfig(CLI::App& app) {
  auto flags = std::make_shared<CheckConfigFlags>();
  DeclareConfigFile(app, flags->file);
  app.add_option("file", flags->file, "Same as --config.file")
      ->type_name("FILE")
      ->excludes("--config.file");
  app.add_option("--web.config.file", flags->web_file,
                 "Also validate this web configuration (TLS and users)")
      ->type_name("FILE");
  app.add_flag("--print", flags->prints,
               "Print the configuration without comments or secrets. For the defaults of omitted "
               "keys, see `help configuration`");
  flags->format.Declare(app, kTextFormats);
  return [flags](Console& console) { return RunCheckConfig(console, *flags); };
}

}  // namespace warden::cli
