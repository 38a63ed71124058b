// Finds the account of the user who ran `sudo etcd-warden`. OpenSSH takes the user, the keys, the
// configuration and the known hosts from the account that runs it, and not from HOME.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace warden::remote {

struct OperatorAccount {
  std::string name;
  // The beginning of a command that runs the rest with this account and its ssh agent.
  std::vector<std::string> command;
};

// Returns nullopt unless the process runs under sudo and setpriv is installed.
std::optional<OperatorAccount> FindOperatorAccount();

}  // namespace warden::remote
