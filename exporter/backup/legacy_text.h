// Earlier versions stored only sentences where kinds.h has types. This is the one place that
// interprets those sentences, and only the parsers of manifests and pins may call it.
#pragma once

#include "exporter/backup/manifest.h"

namespace warden::backup {

// Sets `kind` and `incident` from `by` and `reason`.
void TranslateLegacyPin(Hold& pin);
BackupOrigin TranslateLegacyOrigin(const Manifest& manifest);
QuarantineCause TranslateLegacyQuarantine(const Manifest& manifest);

}  // namespace warden::backup
