// Whether a terminal shows what is written, and a way out for binary data.
#pragma once

#include <cstddef>
#include <span>

#include "exporter/base/result.h"

namespace warden {

// Whether standard error is a terminal, or standard output.
bool ErrorsGoToTerminal();
bool OutputGoesToTerminal();

// The width of the terminal of standard output, or else of standard error; 0: unknown.
std::size_t TerminalColumns();

// All of the bytes, or a failure that names the system's reason. Past the stream of the same name.
Status WriteToStandardOutput(std::span<const std::byte> bytes);

}  // namespace warden
