// Encodes risks as manifest notes, "RISK subject: text", which every restore plan must show.
#pragma once

#include <string>
#include <string_view>

#include "exporter/base/finding.h"

namespace warden::backup {

inline constexpr std::string_view kRiskNote = "RISK ";

inline std::string ToNote(const Finding& risk) {
  return std::string(kRiskNote) + risk.subject + ": " + risk.found;
}

// Returns a risk, or an ordinary note about the backup.
inline Finding FromNote(const std::string& note) {
  const std::size_t colon = note.find(": ");
  if (!note.starts_with(kRiskNote) || colon == std::string::npos) {
    return {.severity = Severity::kNote, .subject = "backup", .found = note};
  }
  return {.severity = Severity::kWarning,
          .subject = note.substr(kRiskNote.size(), colon - kRiskNote.size()),
          .found = note.substr(colon + 2)};
}

}  // namespace warden::backup
