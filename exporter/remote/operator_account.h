// The account of the person who has typed `sudo etcd-warden`. OpenSSH takes the user, the keys, the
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

// nullopt: the program does not run under sudo, or the machine lacks setpriv.
std::optional<OperatorAccount> FindOperatorAccount();

}  // namespace warden::remote
