// Runs kubectl, docker or podman, and reads the JSON that they print.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/base/process.h"

namespace warden::workload {

using Words = std::vector<std::string>;

// Thread-safe.
class Client {
 public:
  // `prefix` is the binary and the flags that every call gets.
  explicit Client(Words prefix) : prefix_(std::move(prefix)) {}

  Words Argv(const Words& words) const;
  // Returns the command line, quoted for a shell.
  std::string ShellLine(const Words& words) const;

  struct Call {
    std::string input = {};
    Seconds limit{60};
    bool includes_stderr = false;  // the output includes stderr
  };
  // Returns the output. An error contains the last line of the command's error output. Signals do
  // not interrupt a call, because its effect would then be unknown.
  Result<std::string> Run(const Words& words, const Call& call) const;
  Result<std::string> Run(const Words& words) const { return Run(words, Call()); }
  // Parses the output as JSON. Returns null if it is empty.
  Result<ParsedJson> Get(const Words& words) const;

 private:
  Words prefix_;
};

// The value at a path such as "spec/containers"; null if it is missing.
const ParsedJson& At(const ParsedJson& json, std::string_view path);
// Returns an empty string if the value is missing or is not a string.
std::string TextAt(const ParsedJson& json, std::string_view path);
// The element of the list that has this "name"; null if none has it.
const ParsedJson& FindNamed(const ParsedJson& list, std::string_view name);

// Polls until `missing` returns an empty string. A kDeadlineExceeded error includes its last
// result.
Status Await(Seconds limit, const std::stop_token& stop,
             const std::function<Result<std::string>()>& missing);

}  // namespace warden::workload
