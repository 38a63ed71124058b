// Reads the values that the flags of `keys show` and `keys export` select.
#pragma once

#include <string>

#include "exporter/cli/flags/key_flags.h"

namespace warden::cli {

struct PastValues {
  history::Values values;
  Status all_found;  // fails if a name matched nothing
};

struct PastValueFlags {
  SelectorFlags selector;
  MomentFlags moment;
  BeforeFlags before;
  HistorySourceFlags past;

  // `action` is the verb for the help texts, such as "Show".
  void Declare(CLI::App& app, const std::string& action);
};

Result<PastValues> ReadPastValues(Console& console, const PastValueFlags& flags,
                                  const kubernetes::EncryptionKeys& encryption);

}  // namespace warden::cli
