// A plan in words: what it is, what is at stake, and what to do in which order, with the stock
// tools' commands beside ours, for whoever would rather type those.
#pragma once

#include <string>

#include "exporter/restore/run/plan.h"

namespace warden::restore {

// The subject of the remark about the pin, which even the summary shows.
inline constexpr const char* kPinSubject = "pin";

struct TextOptions {
  // As the run is to be called: where the plan was written. Empty: a place to be filled in.
  std::string plan_file;
  CommandPrinter printer = FormatInvocation;
};

std::string Describe(const Plan& plan, const TextOptions& options);
// For one screen: what is restored, the risks, and our commands. Lines are as long as they need.
std::string Summarize(const Plan& plan, const TextOptions& options);

}  // namespace warden::restore
