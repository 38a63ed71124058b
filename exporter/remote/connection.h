// Starts this binary as root on a host, through the system's ssh, and keeps the link to it.
//
// The only shell code is a fixed script that takes the binary's digest and size. All names and
// paths are sent later, as messages.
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

// This host has no ssh, so no other host can be reached.
inline constexpr ErrorReason kSshMissing{"ssh_missing"};

// The running binary, for copying to other hosts.
struct OwnBinary {
  std::string path;
  std::string bytes;
  std::string sha256;

  static Result<OwnBinary> Read(Files& files);
};

struct SshOptions {
  std::string target;            // as ssh takes it; empty: this host, without ssh
  std::string config_file = {};  // empty: ssh reads its usual files
};

// The command that starts the agent. Pure.
std::vector<std::string> AgentCommand(const SshOptions& ssh, const OwnBinary& binary);

// For one thread at a time. The agent ends with the connection, but never within a step.
class Connection {
 public:
  // Copies the binary unless the host has an identical one. Errors quote ssh or sudo. Under sudo,
  // ssh runs as the operator first, and as root if that fails.
  static Result<std::unique_ptr<Connection>> Open(const SshOptions& ssh, const OwnBinary& binary,
                                                  Milliseconds timeout);
  // The same for a command that starts an agent directly, such as `kubectl exec`.
  static Result<std::unique_ptr<Connection>> Start(std::vector<std::string> command,
                                                   Milliseconds timeout,
                                                   const OwnBinary& binary = {});
  Connection(std::unique_ptr<Coprocess> process, Milliseconds timeout)
      : process_(std::move(process)), link_(process_->channel(), timeout) {}

  Link& link() { return link_; }
  // The version that the agent has announced.
  const std::string& version() const { return version_; }
  // Sends the agent an interrupt when `stop` is requested. A lost connection interrupts nothing.
  void ForwardInterrupt(std::stop_token stop);
  // If the link is broken, ends the connection and returns the cause. Otherwise returns `failure`.
  Status Explain(const Status& failure);

 private:
  Status Handshake(const OwnBinary& binary);
  Status End(const Status& failure);

  std::unique_ptr<Coprocess> process_;
  Link link_;
  std::string version_;
  std::jthread heartbeats_;
  std::jthread interrupter_;
};

}  // namespace warden::remote
