// What a program that we start finds around it, and where it is found.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warden {

// Our own environment with the additions ("NAME=value") in the place of variables of the same name.
std::vector<std::string> EnvironmentWith(const std::vector<std::string>& additions);

// What the variable says, which is then gone from our environment and so from that of the programs
// that we start; empty if it is not set. Call it before any thread is started.
std::string TakeVariable(const std::string& name);

// Sets the variable, or takes it out, and returns what it was. Call it while there is no other
// thread that asks for variables.
std::optional<std::string> ReplaceVariable(const std::string& name,
                                           const std::optional<std::string>& value);

// Where in PATH an executable file of that name is; a name with a slash is that file or nothing.
std::optional<std::filesystem::path> FindProgram(std::string_view name);

// Empty if the variable is not set.
std::string GetVariable(const std::string& name);

}  // namespace warden
