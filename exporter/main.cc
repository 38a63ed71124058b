// etcd-warden: see exporter/README.md for the architecture and exporter/cli/ for the commands.
#include <malloc.h>

#include <exception>
#include <iostream>
#include <string_view>
#include <system_error>
#include <thread>

#include "exporter/base/openssl_lifetime.h"
#include "exporter/base/static_program.h"
#include "exporter/base/terminal.h"
#include "exporter/cli/output/activity_line.h"
#include "exporter/cli/output/console.h"
#include "exporter/cli/output/screen_buffer.h"
#include "exporter/cli/output/visible_output.h"

namespace {

// gRPC ignores a failure to start its threads, and then waits for them forever.
warden::Status CheckThreadsStart() {
  try {
    std::thread([] {}).join();
    return {};
  } catch (const std::system_error& error) {
    const warden::Status failure(warden::Code::kFailedPrecondition,
                                 "cannot start a thread: " + error.code().message());
    if (error.code() != std::errc::operation_not_permitted)
      return failure.WithRemedy("raise the limit on processes or memory, such as TasksMax=");
    return failure.WithRemedy(
        warden::Remedy("a system call filter must allow clone3 or fail it with ENOSYS. For the "
                       "systemd service, run ",
                       {.command = "init", .arguments = {"--update-service"}, .needs_root = true},
                       "; for a container, upgrade its runtime"));
  }
}

bool OnlyPrintsText(std::string_view command) {
  return command == "version" || command == "--version" || command == "help" || command == "--help";
}

}  // namespace

int main(int argc, char** argv) {
  const warden::SystemClock clock;
  warden::cli::ActivityLine activity(*std::cout.rdbuf(), *std::cerr.rdbuf(), clock);
  // With a pipe, a pager may own the screen.
  const bool is_terminal = warden::OutputGoesToTerminal() && warden::ErrorsGoToTerminal();
  std::streambuf& raw_out = is_terminal ? activity.out() : *std::cout.rdbuf();
  std::streambuf& raw_err = is_terminal ? activity.err() : *std::cerr.rdbuf();
  warden::cli::ScreenBuffer out_screen(raw_out);
  warden::cli::ScreenBuffer err_screen(raw_err);
  warden::cli::VisibleBuffer visible_out(out_screen);
  warden::cli::VisibleBuffer visible_err(err_screen);
  warden::cli::VisibleBuffer visible_unwrapped(raw_out);
  std::ostream out(&visible_out);
  std::ostream err(&visible_err);
  std::ostream unwrapped(&visible_unwrapped);
  std::ostream exact_err(&raw_err);
  exact_err.tie(&std::cout);
  err << std::unitbuf;
  err.tie(&out);
  warden::cli::Console console{.out = out,
                               .err = err,
                               .exact_out = warden::OutputGoesToTerminal() ? nullptr : &std::cout,
                               .exact_err = &exact_err,
                               .out_screen = &out_screen,
                               .err_screen = &err_screen,
                               .unwrapped_out = &unwrapped,
                               .activity = is_terminal ? &activity : nullptr};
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
  warden::Status host = warden::CheckKernel();
  if (host.ok() && argc > 1 && !OnlyPrintsText(argv[1])) host = CheckThreadsStart();
  if (!host.ok()) {
    err << "etcd-warden: " << host.message() << "\n";
    return warden::cli::kFailed;
  }
  try {
    return warden::cli::RunProgram(console, argc, argv);
  } catch (const std::exception& error) {
    err << "etcd-warden: internal error: " << error.what() << "\n";
    return warden::cli::kFailed;
  }
}
