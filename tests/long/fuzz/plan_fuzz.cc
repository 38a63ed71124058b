// Hostile restore plans: a plan that is accepted can be written and read again.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "exporter/base/json.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/restore/run/plan.h"

namespace {

// ParsePlan refuses a changed plan by its digest. This function gives the plan the right digest, so
// that the fuzzer reaches the code behind the check.
std::string WithDigest(std::string_view text) {
  auto plan = warden::ParseJson(text);
  if (!plan.ok() || !plan->is_object()) return std::string(text);
  plan->erase("digest");
  warden::Sha256 sha256;
  sha256.Add(warden::DumpJson(warden::Json(*plan)));
  (*plan)["digest"] = warden::FormatHex(sha256.Digest());
  return warden::DumpJson(warden::Json(*plan));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using warden::restore::ParsePlan;
  const auto plan = ParsePlan(WithDigest({reinterpret_cast<const char*>(data), size}));
  if (!plan.ok()) {
    if (plan.error().message().empty()) std::abort();
    return 0;
  }
  const std::string written = warden::DumpJson(ToJson(*plan));
  const auto again = ParsePlan(WithDigest(written));
  if (!again.ok()) std::abort();
  // The digest is that of the text that was read.
  const auto without_digest = [](warden::Json json) {
    json.erase("digest");
    return warden::DumpJson(json);
  };
  if (without_digest(ToJson(*again)) != without_digest(ToJson(*plan))) std::abort();
  return 0;
}
