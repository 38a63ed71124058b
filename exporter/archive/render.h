// The families of the continuous archive.
#pragma once

#include <map>
#include <string>

#include "exporter/archive/activity.h"
#include "exporter/archive/destination.h"
#include "exporter/archive/mass_deletion.h"
#include "exporter/archive/standing.h"
#include "exporter/metrics/page.h"

namespace warden::archive {

struct ArchiveSubject {
  Standing standing;
  std::map<std::string, CopiedArchive> copies;  // by destination
  CountsByResource changes = {};
  std::optional<MassDeletion> mass_deletion = {};
};

// Pure.
void Render(metrics::Page& page, const std::string& cluster, const ArchiveSubject& subject);

}  // namespace warden::archive
