// Hostile settings of an etcd: manifests of static pods, systemd units, environment files and
// etcd.conf.yml. If SetInitialCluster changes a text, the new text contains the new members.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "exporter/machine/join_settings.h"
#include "exporter/machine/shell_command.h"
#include "exporter/machine/static_pod.h"
#include "exporter/machine/unit_syntax.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace machine = warden::machine;
  constexpr std::string_view kMembers = "a=http://127.0.0.1:1,b=http://127.0.0.1:2";
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto pod = machine::ParseStaticPod(text, "etcd", "etcd.yaml");
  if (!pod.ok() && pod.error().message().empty()) std::abort();
  const machine::Specifiers specifiers = machine::MakeSpecifiers("etcd.service", "db-1", "");
  for (const auto& [name, value] : machine::ReadSection(text, "[Service]")) {
    machine::SplitUnitWords(value).ok();
    machine::ReplaceSpecifiers(value, specifiers).ok();
  }
  machine::ProgramFlags variables;
  machine::ReadEnvironmentFile(text, variables);
  machine::ReadShellCommand(text, {}).ok();
  const auto changed = machine::SetInitialCluster(text, kMembers, machine::kJoin);
  if (changed && changed->find(kMembers) == std::string::npos) std::abort();
  return 0;
}
