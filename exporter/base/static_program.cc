#include "exporter/base/static_program.h"

#include <elf.h>
#include <link.h>
#include <nss.h>
#include <sys/utsname.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <utility>

#include "exporter/base/number.h"

namespace warden {
namespace {

// Only a program with shared libraries names the loader that finds them.
bool HasLoader() {
  bool found = false;
  const auto look = [](dl_phdr_info* program, std::size_t /*size*/, void* result) {
    const std::span headers(program->dlpi_phdr, program->dlpi_phnum);
    *static_cast<bool*>(result) = std::any_of(
        headers.begin(), headers.end(), [](const auto& each) { return each.p_type == PT_INTERP; });
    return 1;  // the program itself comes first
  };
  ::dl_iterate_phdr(look, &found);
  return found;
}

}  // namespace

Status CheckKernel() {
  constexpr std::pair kOldest{3, 2};
  utsname system{};
  if (::uname(&system) != 0) return {};
  std::string_view release = system.release;
  const int major = TakeNumber<int>(release).value_or(0);
  if (release.starts_with('.')) release.remove_prefix(1);
  const int minor = TakeNumber<int>(release).value_or(0);
  if (std::pair{major, minor} >= kOldest) return {};
  return {Code::kFailedPrecondition,
          "the kernel is Linux " + std::string(system.release) + ", which is too old",
          "use Linux 3.2 or newer"};
}

void AvoidNamePlugins() {
  if (HasLoader()) return;
  constexpr std::array kInFiles = {"passwd",   "group",     "initgroups",
                                   "services", "protocols", "networks"};
  for (const char* database : kInFiles) ::__nss_configure_lookup(database, "files");
  ::__nss_configure_lookup("hosts", "files dns");
}

}  // namespace warden

// cmake/static.cmake makes OpenSSL call this function instead of dlopen(): an openssl.cnf may name
// modules, and the modules of this machine need its own C library.
// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming)
extern "C" void* __wrap_dlopen(const char* /*file*/, int /*mode*/) {
  return nullptr;
}
