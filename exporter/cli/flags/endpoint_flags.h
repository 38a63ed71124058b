// Reads etcdctl's flags and environment variables for endpoints, TLS and authentication.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/cli/output/console.h"
#include "exporter/config/config.h"
#include "exporter/setup/target.h"

namespace warden::cli {

class EndpointFlags {
 public:
  // This object must stay alive until `app` has been parsed.
  void Declare(CLI::App& app);

  // Returns the first of these flags on the command line, or an empty string if there is none.
  std::string FindTyped() const;
  setup::TargetFlags Read() const;
  // Resolves the target of a command that has no configuration file.
  Result<config::ClusterConfig> Find(Console& console) const;

 private:
  Result<config::ClusterConfig> ParseConnection() const;
  Result<config::AuthConfig> ParseUser() const;

  const CLI::App* app_ = nullptr;
  std::vector<const CLI::Option*> options_;
  std::vector<std::string> endpoints_;
  std::string ca_cert_;
  std::string cert_;
  std::string key_;
  std::string user_;
  std::string password_;
  bool insecure_transport_ = true;  // endpoints without a scheme use plaintext
  bool insecure_skip_tls_verify_ = false;
};

// Discovers the candidates, chooses one, and prints the choice. `default_config` can be empty.
Result<setup::Target> ResolveTarget(const setup::TargetFlags& flags,
                                    const std::string& default_config, const Clock& clock,
                                    Console& console);

// Accepts the global etcdctl flags that this command lacks. They have no effect and are
// hidden from the help. Call it after the other flags are declared.
void AcceptEtcdctlFlags(CLI::App& app);

}  // namespace warden::cli
