// Simulates Prometheus with the shipped `for` times, to show which reported problems notify people,
// and when. alerts/tests checks the rules themselves.
#pragma once

#include <yaml-cpp/yaml.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/diagnosis/incident_log.h"

namespace warden::testing {

class Pager {
 public:
  struct Notification {
    diagnosis::AlertCandidate alert;
    WallTime at;
  };

  void Evaluate(const diagnosis::IncidentLog& log, WallTime now) {
    std::map<std::string, State> next;
    for (const diagnosis::Incident& incident : log.incidents()) {
      for (const diagnosis::AlertCandidate& each : incident.alerts) {
        if (!each.reported_since) continue;
        State state = states_.try_emplace(LabelsOf(each), State{.since = now}).first->second;
        if (!state.is_firing && now - state.since >= WaitOf(each)) {
          state.is_firing = true;
          sent_.push_back({each, now});
        }
        next[LabelsOf(each)] = state;
      }
    }
    states_ = std::move(next);
  }

  const std::vector<Notification>& sent() const { return sent_; }
  bool is_quiet() const { return states_.empty(); }
  // Returns a list such as "EtcdMemberUnreachable warning, EtcdQuorumLost critical".
  std::string ListSent() const {
    std::vector<std::string> names;
    names.reserve(sent_.size());
    for (const Notification& each : sent_) names.push_back(RuleOf(each.alert));
    return Join(names, ", ");
  }

 private:
  struct State {
    WallTime since;
    bool is_firing = false;
  };

  static std::string RuleOf(const diagnosis::AlertCandidate& alert) {
    return alert.alert + (alert.is_critical ? " critical" : " warning");
  }
  static std::string LabelsOf(const diagnosis::AlertCandidate& alert) {
    return Join({RuleOf(alert), alert.member, alert.cause, alert.peer}, " ");
  }

  static std::map<std::string, YAML::Node> LoadRules() {
    std::map<std::string, YAML::Node> all;
    for (const char* file : {"/alerts/etcd-warden.rules.yml", "/alerts/etcd-native.rules.yml"}) {
      const YAML::Node rules = YAML::LoadFile(std::string(WARDEN_SOURCE_DIR) + file);
      for (const auto& group : rules["groups"]) {
        for (const auto& rule : group["rules"]) {
          if (!rule["alert"]) continue;
          const std::string name =
              rule["alert"].as<std::string>() + " " + rule["labels"]["severity"].as<std::string>();
          all.emplace(name, rule);
        }
      }
    }
    return all;
  }
  static const YAML::Node& FindRule(const diagnosis::AlertCandidate& alert) {
    static const std::map<std::string, YAML::Node> rules = LoadRules();
    return rules.at(RuleOf(alert));
  }
  static Milliseconds WaitOf(const diagnosis::AlertCandidate& alert) {
    return *ParseDuration(FindRule(alert)["for"].as<std::string>("0s"));
  }

  std::map<std::string, State> states_;  // of the pending and firing alerts
  std::vector<Notification> sent_;
};

}  // namespace warden::testing
