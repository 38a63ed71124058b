// The syntax of systemd's files: systemd.syntax(7), the specifiers of systemd.unit(5), and the
// environment files of systemd.exec(5).
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/machine/etcd_settings.h"

namespace warden::machine {

// The settings of one section, such as "[Service]", in their order. Continued lines are joined.
std::vector<std::pair<std::string, std::string>> ReadSection(std::string_view text,
                                                             std::string_view section);

// Splits a value at whitespace, and removes quotes and escapes. Fails on an unterminated quote or a
// numeric escape.
Result<std::vector<std::string>> SplitUnitWords(std::string_view text);

// Splits a text at blanks, except in quotes and after a backslash, as a shell does.
std::vector<std::string> SplitWords(std::string_view text);

// The values of specifiers such as %H, by their letter.
using Specifiers = std::map<char, std::string>;
// `machine_id` can be empty.
Specifiers MakeSpecifiers(std::string_view unit, std::string_view host,
                          std::string_view machine_id);
// Fails if the text uses a specifier that is not in `specifiers`.
Result<std::string> ReplaceSpecifiers(std::string_view text, const Specifiers& specifiers);

// Adds the variables of an environment file.
void ReadEnvironmentFile(std::string_view text, ProgramFlags& variables);

// Whether the text can be the name of a variable.
bool IsVariableName(std::string_view name);
// Adds "NAME=value" to the variables. Returns false if the word has another form.
bool Assign(std::string_view word, ProgramFlags& variables);

}  // namespace warden::machine
