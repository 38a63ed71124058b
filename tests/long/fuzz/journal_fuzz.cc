// Hostile journals of restores and of replacements: a journal that is accepted can be written and
// read again.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "exporter/base/record_store.h"
#include "exporter/machine/control_plane.h"
#include "exporter/restore/run/journal.h"
#include "exporter/restore/stages.h"
#include "exporter/upkeep/replace_journal.h"

namespace {

template <typename Journal>
void CheckCanBeWritten(std::string_view text) {
  const auto journal = warden::ParseRecord<Journal>(text);
  if (!journal.ok()) return;
  const std::string written = warden::DumpJson(warden::WriteRecord(*journal));
  const auto again = warden::ParseRecord<Journal>(written);
  if (!again.ok() || warden::DumpJson(warden::WriteRecord(*again)) != written) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  CheckCanBeWritten<warden::restore::Journal>(text);
  CheckCanBeWritten<warden::upkeep::ReplaceJournal>(text);
  CheckCanBeWritten<warden::machine::ControlPlane>(text);
  CheckCanBeWritten<warden::restore::RunNotes>(text);
  return 0;
}
