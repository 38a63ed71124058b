#include "exporter/backup/legacy_text.h"

#include <algorithm>
#include <string_view>

namespace warden::backup {

void TranslateLegacyPin(Hold& pin) {
  const auto* const rules = std::ranges::find(kPinRules, pin.by, &PinRules::by);
  if (pin.by == "webhook" || pin.by.starts_with("alert ")) {
    pin.kind = PinKind::kAlert;
  } else if (!pin.by.empty() && rules != kPinRules.end()) {
    pin.kind = static_cast<PinKind>(rules - kPinRules.begin());
  }
  constexpr std::string_view kIncident = "; incident ";
  const std::size_t at = pin.reason.rfind(kIncident);
  if (pin.kind == PinKind::kMassDeletion && at != std::string::npos) {
    pin.incident = pin.reason.substr(at + kIncident.size());
  }
}

BackupOrigin TranslateLegacyOrigin(const Manifest& manifest) {
  return manifest.attestation.reason == kAssembledReason ? BackupOrigin::kAssembled
                                                         : BackupOrigin::kSnapshot;
}

QuarantineCause TranslateLegacyQuarantine(const Manifest& manifest) {
  const std::string& text = manifest.quarantined;
  if (text.starts_with("drill")) return QuarantineCause::kFailedDrill;
  if (text.find("CORRUPT") != std::string::npos) return QuarantineCause::kCorruptAlarm;
  const bool is_mismatch =
      manifest.attestation.IsContradicted() || text.starts_with("the last consistency check");
  return is_mismatch ? QuarantineCause::kHashMismatch : QuarantineCause::kUnknown;
}

}  // namespace warden::backup
