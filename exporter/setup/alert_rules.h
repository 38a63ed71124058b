// The built-in Prometheus rule files, as data that can be edited and written back.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::setup {

using RuleStrings = std::map<std::string, std::string>;

struct PrometheusRule {
  std::string file;  // "etcd-warden.rules.yml"
  std::string group;
  std::string alert;   // empty for a recording rule
  std::string record;  // empty for an alerting rule
  std::string expr;
  std::string pending_for;  // empty if the alert fires immediately
  RuleStrings labels;
  RuleStrings annotations;

  friend bool operator==(const PrometheusRule&, const PrometheusRule&) = default;
};

// In file order, so the rules of a group are adjacent.
using PrometheusRules = std::vector<PrometheusRule>;

std::vector<std::string> RuleFileNames();

Result<PrometheusRules> LoadBuiltInRules();

// Returns a built-in rule file whose runbook links point to the daemon, which works offline.
std::string LinkRuleFileTo(const std::string& name, const std::string& daemon_url);

// If the rule files in `directory` link to a daemon's runbooks, as those from `init` do, gives
// `rules` the same links.
Status KeepRunbookLinks(Files& files, const Files::Path& directory, PrometheusRules& rules);

// Returns the content of a rule file.
std::string FormatRules(const PrometheusRules& rules);

}  // namespace warden::setup
