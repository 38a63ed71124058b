// Predicates on messages and findings, for the archive's tests.
#pragma once

#include <algorithm>
#include <string>

#include "exporter/base/finding.h"

namespace warden::archive {

inline bool Mentions(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

inline bool HasRisk(const Findings& findings, const std::string& subject) {
  return std::ranges::any_of(findings, [&](const Finding& each) {
    return each.severity == Severity::kWarning && each.subject == subject;
  });
}

}  // namespace warden::archive
