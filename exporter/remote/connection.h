// Starts this program as root on a machine, through the system's ssh, and keeps the link to it.
//
// The only shell code is a fixed script with the digest and the size of the program. All names and
// paths travel as messages afterwards.
#pragma once

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "exporter/remote/link.h"

namespace warden::remote {

// The hidden command that serves the link.
inline constexpr const char* kAgentCommand = "remote-agent";

// The file of the running program.
struct OwnProgram {
  std::string path;
  std::string bytes;
  std::string sha256;

  static Result<OwnProgram> Read(Files& files);
};

struct SshOptions {
  std::string target;            // as ssh takes it; empty: this machine, without ssh
  std::string config_file = {};  // empty: ssh reads its usual files
};

// The command that starts the agent. Pure.
std::vector<std::string> AgentCommand(const SshOptions& ssh, const OwnProgram& program);

// For one thread at a time. The agent ends with the connection, but never within a step.
class Connection {
 public:
  // Copies the program if the machine has another one. The error has the words of ssh or sudo.
  // Under sudo, ssh runs with the account of the operator, and else with that of root.
  static Result<std::unique_ptr<Connection>> Open(const SshOptions& ssh, const OwnProgram& program,
                                                  Milliseconds patience);
  // The same for a command that starts an agent by itself, such as `kubectl exec`.
  static Result<std::unique_ptr<Connection>> Start(std::vector<std::string> command,
                                                   Milliseconds patience,
                                                   const OwnProgram& program = {});
  Connection(std::unique_ptr<Coprocess> process, Milliseconds patience)
      : process_(std::move(process)), link_(process_->channel(), patience) {}

  Link& link() { return link_; }
  // The version that the agent has announced.
  const std::string& version() const { return version_; }
  // Sends the agent an interrupt when `stop` is requested. A lost connection interrupts nothing.
  void ForwardInterrupt(std::stop_token stop);
  // If the link is broken, ends the connection and returns the cause. Otherwise returns `failure`.
  Status Explain(const Status& failure);

 private:
  Status Greet(const OwnProgram& program);
  Status End(const Status& failure);

  std::unique_ptr<Coprocess> process_;
  Link link_;
  std::string version_;
  std::jthread heartbeats_;
  std::jthread interrupter_;
};

}  // namespace warden::remote
