// etcd-warden: see exporter/README.md for the architecture and exporter/cli/ for the commands.
#include <malloc.h>

#include <exception>
#include <iostream>

#include "exporter/base/openssl_lifetime.h"
#include "exporter/base/static_program.h"
#include "exporter/base/terminal.h"
#include "exporter/cli/console.h"
#include "exporter/cli/visible_output.h"

int main(int argc, char** argv) {
  warden::cli::VisibleBuffer visible_out(*std::cout.rdbuf());
  warden::cli::VisibleBuffer visible_err(*std::cerr.rdbuf());
  std::ostream out(&visible_out);
  std::ostream err(&visible_err);
  err << std::unitbuf;
  err.tie(&out);
  warden::cli::Console console{out, err, warden::OutputGoesToTerminal() ? nullptr : &std::cout,
                               &std::cerr};
  // Each scrape runs on another thread, and with an arena for each of those glibc would keep the
  // memory of the largest page many times over.
  mallopt(M_ARENA_MAX, 1);
  // The buffers of a snapshot stream come and go in bursts. By default, glibc would return them to
  // the kernel after each burst, and the page faults would make a snapshot a tenth slower.
  // Setting one threshold stops glibc from adapting the other, so both are set.
  mallopt(M_TRIM_THRESHOLD, 16 << 20);
  mallopt(M_MMAP_THRESHOLD, 4 << 20);
  warden::AvoidNamePlugins();
  warden::KeepOpenSslAtExit();
  if (const warden::Status kernel = warden::CheckKernel(); !kernel.ok()) {
    err << "etcd-warden: " << kernel.message() << "\n";
    return warden::cli::kFailed;
  }
  try {
    return warden::cli::RunProgram(console, argc, argv);
  } catch (const std::exception& error) {
    err << "etcd-warden: internal error: " << error.what() << "\n";
    return warden::cli::kFailed;
  }
}
