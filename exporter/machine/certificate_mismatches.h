// The part of mismatches.h that compares certificates. Pure.
#pragma once

#include <vector>

#include "exporter/machine/mismatches.h"

namespace warden::machine {

// `found` has one entry per member.
void AddCertificateMismatches(const std::vector<ComparedMember>& members, WallTime now,
                              std::vector<Mismatches>& found);

}  // namespace warden::machine
