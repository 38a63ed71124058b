// The output of `keys restore` and `keys undo`. It never contains the value of a key.
#pragma once

#include <optional>

#include "exporter/cli/output/output.h"
#include "exporter/keys/restorer.h"

namespace warden::cli {

// The table by prefix, the first keys, and the remarks. On a terminal, a preview ends with the
// command `apply`, if there is one.
void PrintPlan(Console& console, const keys::RestoreReport& report,
               const std::optional<Invocation>& apply);
// The keys that were written, and those that were left alone.
void PrintRestored(Console& console, const keys::RestoreReport& report);
Json ToJson(const keys::RestoreReport& report, const CommandPrinter& printer);

void PrintUndoPlan(Console& console, const keys::Undone& undone);
Json UndoPlanToJson(const keys::Undone& undone);
void PrintUndone(Console& console, const keys::Undone& undone);
Json ToJson(const keys::Undone& undone);

}  // namespace warden::cli
