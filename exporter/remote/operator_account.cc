#include "exporter/remote/operator_account.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <string_view>

#include "exporter/base/environment.h"
#include "exporter/base/host.h"

namespace warden::remote {
namespace {

// ssh and its proxy commands need these variables. None is a secret, so they can be arguments.
constexpr std::array<std::string_view, 4> kVariables = {
    "SSH_AUTH_SOCK=", "KRB5CCNAME=", "HOME=", "PATH="};

// sudo resets our environment, but the sudo process itself still has the operator's.
void AddVariablesOfSudo(std::vector<std::string>& command) {
  std::ifstream environment("/proc/" + std::to_string(ParentProcessId()) + "/environ");
  for (std::string entry; std::getline(environment, entry, '\0');) {
    const auto has_name = [&](std::string_view name) { return entry.starts_with(name); };
    if (std::ranges::any_of(kVariables, has_name)) command.push_back(entry);
  }
}

bool IsAccountNumber(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

}  // namespace

std::optional<OperatorAccount> FindOperatorAccount() {
  const std::string user = GetVariable("SUDO_UID");
  const std::string group = GetVariable("SUDO_GID");
  const bool is_under_sudo =
      IsRoot() && IsAccountNumber(user) && IsAccountNumber(group) && user != "0";
  if (!is_under_sudo || !FindProgram("setpriv")) return std::nullopt;
  OperatorAccount account{
      .name = GetVariable("SUDO_USER"),
      .command = {"setpriv", "--reuid=" + user, "--regid=" + group, "--init-groups", "env"}};
  AddVariablesOfSudo(account.command);
  return account;
}

}  // namespace warden::remote
