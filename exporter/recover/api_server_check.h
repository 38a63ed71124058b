// Checks each node's own API server: its CA and keys before a restore, and a read afterwards.
#pragma once

#include <string>
#include <vector>

#include "exporter/machine/api_server.h"
#include "exporter/machine/installed.h"
#include "exporter/recover/agent_pool.h"

namespace warden::recover {

// The API server's manifest and the files in its flags. They include the encryption keys, so the
// command keeps them only in memory.
struct FileTexts {
  struct File {
    std::string path;
    std::string text;
    Status failure;

    void ListFields(RecordFields& fields);
  };
  std::vector<File> files;
  machine::K0sFiles k0s = {};  // empty paths on other hosts

  static FileTexts OfApiServer(Files& host, const machine::InstalledEtcd& etcd);
  machine::ApiServerFiles Parse() const;
  void ListFields(RecordFields& fields);
};

struct ApiServerResult {
  std::string unchecked;  // why no Secret was read; empty if one was

  void ListFields(RecordFields& fields);
};

// Returns the start of a command that talks to the API server at `url` on its own node.
std::vector<std::string> KubectlFor(const std::string& url);

// The agent's side. Fails if this host's API server does not serve Secrets in time.
Result<ApiServerResult> AwaitOwnApiServer(const machine::InstalledEtcd& etcd, Milliseconds timeout,
                                          const Env& env);

// Runs AwaitOwnApiServer for all members of the plan. Returns where no Secret was read, and why.
Result<std::vector<std::string>> AwaitApiServers(AgentPool& agents, const Indexes& members,
                                                 const restore::Plan& plan, const Options& options);

}  // namespace warden::recover
