#include "exporter/base/process.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "exporter/base/no_signals.h"
#include "exporter/base/posix_file.h"
#include "exporter/base/redact.h"
#include "exporter/base/result.h"
#include "exporter/base/text.h"

namespace warden {
namespace {

// How long a program has to end on SIGTERM.
constexpr Seconds kGrace{2};
// How often it is asked whether it has ended, on a kernel that cannot tell by itself.
constexpr Milliseconds kTick{20};
constexpr std::size_t kErrorLinesShown = 3;
// Enough to know where the words begin at the end.
constexpr std::size_t kErrorsHeld = 8 * Ended::kErrorBytes;
// A pipe holds that many pieces at most.
constexpr int kPipePieces = 16;

// "make a pipe: Too many open files" as kUnavailable.
Status ProgramError(std::string_view action, int error) {
  return {Code::kUnavailable, std::string(action) + ": " + std::generic_category().message(error)};
}

// Numbers the descriptor above the standard streams, so that the future stdin of a program is never
// in the way of its future stdout. No duplicate outlives an exec by itself.
Descriptor Duplicate(int fd) {
  return Descriptor(::fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
}

// Our end of a pipe does not block; the program's does, as programs expect.
struct Pipe {
  Descriptor ours;
  Descriptor theirs;
};

Result<Pipe> MakePipe(bool we_write) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) < 0) return ProgramError("create a pipe", errno);
  const Descriptor read_end(ends[0]);
  const Descriptor write_end(ends[1]);
  Pipe pipe{.ours = Duplicate(we_write ? write_end.get() : read_end.get()),
            .theirs = Duplicate(we_write ? read_end.get() : write_end.get())};
  if (!pipe.ours.valid() || !pipe.theirs.valid() ||
      ::fcntl(pipe.ours.get(), F_SETFL, O_NONBLOCK) < 0) {
    return ProgramError("create a pipe", errno);
  }
  return pipe;
}

// An open file that the caller keeps; a negative number means /dev/null.
Result<Descriptor> DuplicateForProgram(int fd) {
  const Descriptor null(fd < 0 ? ::open("/dev/null", O_RDWR | O_CLOEXEC) : -1);
  Descriptor descriptor = Duplicate(fd < 0 ? null.get() : fd);
  if (!descriptor.valid()) return ProgramError("open a file for a program", errno);
  return descriptor;
}

// A descriptor is closed by what it is replaced with.
void Close(Descriptor& descriptor) {
  descriptor = Descriptor(-1);
}

// While it lives, a write to a program that no longer reads fails instead of ending us.
class NoBrokenPipeSignal {
 public:
  NoBrokenPipeSignal() {
    sigemptyset(&signal_);
    sigaddset(&signal_, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &signal_, &before_);
  }
  ~NoBrokenPipeSignal() {
    if (sigismember(&before_, SIGPIPE) == 1) return;
    const timespec at_once{};
    while (sigtimedwait(&signal_, nullptr, &at_once) < 0 && errno == EINTR) continue;
    pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }

 private:
  sigset_t signal_{};
  sigset_t before_{};
};

std::vector<char*> Pointers(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (std::string& each : texts) pointers.push_back(each.data());
  pointers.push_back(nullptr);
  return pointers;
}

// What a new process needs until it is the program.
struct Start {
  const char* program;
  char* const* argv;
  char* const* environment;
  std::array<int, 3> streams;  // above those that they become
  int failure;                 // takes the errno of what failed; closed once it is the program
  pid_t parent;
  bool as_caller;
  const char* directory;  // nullptr: the current directory
  bool is_offline;
  std::optional<unsigned> user;
};

// Lets socket(2) fail for IPv4 and IPv6, in this process and in all that it starts.
bool ForbidIpSockets() {
  std::array<sock_filter, 7> steps = {{
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET, 2, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET6, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
  }};
  const sock_fprog filter{.len = static_cast<std::uint16_t>(steps.size()), .filter = steps.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

// While this process acts as another user, a program that it starts gets all ids of that user, or
// all ids of the caller. With only some of the ids changed, the program could become root again.
// These are direct system calls, because the library's functions act on other threads too.
bool BecomeOneUser(bool as_caller) {
  const uid_t user = as_caller ? ::getuid() : ::geteuid();
  const gid_t group = as_caller ? ::getgid() : ::getegid();
  if (::getuid() == ::geteuid() && ::getgid() == ::getegid()) return true;
  const auto set_user = [&] { return ::syscall(SYS_setresuid, user, user, user) == 0; };
  const auto set_group = [&] { return ::syscall(SYS_setresgid, group, group, group) == 0; };
  // Only root may change the group afterwards, and has to be it first.
  return as_caller ? set_user() && set_group() : set_group() && set_user();
}

// Returns only if it fails. The file is opened first, because the user may not reach its path.
void ExecuteAs(unsigned user, const Start& start) {
  const int program = ::open(start.program, O_PATH);
  if (program < 0 || ::syscall(SYS_setgroups, 0, nullptr) != 0 ||
      ::syscall(SYS_setresgid, user, user, user) != 0 ||
      ::syscall(SYS_setresuid, user, user, user) != 0) {
    return;
  }
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // a change of the user clears it
  ::fexecve(program, start.argv, start.environment);
}

// Becomes the program, as the leader of a new session, thus of a new process group, with these
// standard streams. It inherits no other file, no blocked and no ignored signal, and no terminal on
// which it could ask somebody for a password.
//
// Between fork and exec only this thread is left of all, so whatever another one had locked stays
// locked: nothing here allocates, throws or takes a lock.
[[noreturn]] void Become(const Start& start) {
  if (!BecomeOneUser(start.as_caller)) ::_exit(EXIT_FAILURE);
  // The kernel is to end the program when the thread that started it is gone, however that came
  // about: else the etcd of a drill, or an upload, would go on without us. A process can ask for
  // itself only, thus here, where posix_spawn lets nobody in. If we were gone before that, the
  // parent is another one by now.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != start.parent) ::_exit(EXIT_FAILURE);
  ::setsid();
  struct sigaction usual = {};
  usual.sa_handler = SIG_DFL;
  for (int signal = 1; signal < NSIG; ++signal) ::sigaction(signal, &usual, nullptr);
  for (int stream = 0; stream < 3; ++stream) {
    ::dup2(start.streams[static_cast<std::size_t>(stream)], stream);
  }
  constexpr int kFailure = STDERR_FILENO + 1;
  if (start.failure != kFailure) ::dup3(start.failure, kFailure, O_CLOEXEC);
  ::closefrom(kFailure + 1);
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  const bool is_ready = (start.directory == nullptr || ::chdir(start.directory) == 0) &&
                        (!start.is_offline || ForbidIpSockets());
  if (is_ready && start.user) ExecuteAs(*start.user, start);
  if (is_ready && !start.user) ::execve(start.program, start.argv, start.environment);
  const int error = errno;
  (void)!::write(kFailure, &error, sizeof(error));
  ::_exit(EXIT_FAILURE);
}

// 0, or the errno that the new process has left; waits until it is the program.
int FailureOf(int pipe) {
  int error = 0;
  ssize_t count = -1;
  do count = ::read(pipe, &error, sizeof(error));
  while (count < 0 && errno == EINTR);
  return count == static_cast<ssize_t>(sizeof(error)) ? error : 0;
}

Result<pid_t> Spawn(const std::filesystem::path& program, const Command& command,
                    const std::array<int, 3>& streams) {
  std::vector<std::string> argv = command.argv;
  argv[0] = program.string();
  std::vector<std::string> environment =
      command.inherits_environment ? EnvironmentWith(command.environment) : command.environment;
  const std::vector<char*> arguments = Pointers(argv);
  const std::vector<char*> variables = Pointers(environment);
  std::array<int, 2> failure{};
  if (::pipe2(failure.data(), O_CLOEXEC) < 0) return ProgramError("create a pipe", errno);
  const Descriptor ours(failure[0]);
  Descriptor theirs(failure[1]);
  const Start start{.program = argv[0].c_str(),
                    .argv = arguments.data(),
                    .environment = variables.data(),
                    .streams = streams,
                    .failure = theirs.get(),
                    .parent = ::getpid(),
                    .as_caller = command.as_caller,
                    .directory = command.directory.empty() ? nullptr : command.directory.c_str(),
                    .is_offline = command.is_offline,
                    .user = command.user};
  pid_t pid = -1;
  {
    // A handler of this program must not run in the child.
    const NoSignals guard;
    pid = ::fork();
    if (pid == 0) Become(start);
  }
  if (pid < 0) return ProgramError("start " + program.string(), errno);
  Close(theirs);
  if (const int error = FailureOf(ours.get()); error != 0) {
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) continue;
    return ProgramError("start " + program.string(), error);
  }
  return pid;
}

// One program from its start to its end. Destroying it ends the program.
class Running {
 public:
  Running(const Command& command, const Deadline& deadline)
      : command_(command), deadline_(deadline), buffer_(std::size_t{64} << 10) {}
  ~Running() {
    if (pid_ > 0) Reap();
  }
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  Status Start(const std::filesystem::path& program) {
    wake_ = Descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (!wake_.valid()) return ProgramError("create an eventfd", errno);
    WARDEN_ASSIGN_OR_RETURN(Descriptor input, Connect(command_.source != nullptr, true, stdin_,
                                                      command_.stdin_descriptor));
    WARDEN_ASSIGN_OR_RETURN(Descriptor output, Connect(command_.sink != nullptr, false, stdout_,
                                                       command_.stdout_descriptor));
    WARDEN_ASSIGN_OR_RETURN(const Descriptor errors, Connect(true, false, stderr_, -1));
    const int error_target = command_.merges_errors ? output.get() : errors.get();
    WARDEN_ASSIGN_OR_RETURN(pid_,
                            Spawn(program, command_, {input.get(), output.get(), error_target}));
    exit_ = Descriptor(static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0)));
    return {};
  }

  Result<Ended> Finish() {
    const std::stop_callback wake(deadline_.stop, [this] {
      const std::uint64_t one = 1;
      (void)!::write(wake_.get(), &one, sizeof(one));
    });
    bool ended = false;
    while (!ended) {
      ended = Await();
      CheckTime();
      if (!ended) Feed();
      Drain(stdout_);
      Drain(stderr_);
    }
    Ended result = Reap();
    if (!failure_.ok()) return failure_;
    return result;
  }

 private:
  // The program's end of a pipe to us, or of what was given for the stream instead.
  static Result<Descriptor> Connect(bool piped, bool we_write, Descriptor& ours, int given) {
    if (!piped) return DuplicateForProgram(given);
    WARDEN_ASSIGN_OR_RETURN(Pipe pipe, MakePipe(we_write));
    ours = std::move(pipe.ours);
    return std::move(pipe.theirs);
  }

  // Waits until there is something to do; true once the program has ended.
  bool Await() {
    std::array<pollfd, 5> watched{{{failure_.ok() ? wake_.get() : -1, POLLIN, 0},
                                   {exit_.get(), POLLIN, 0},
                                   {stdin_.get(), POLLOUT, 0},
                                   {stdout_.get(), POLLIN, 0},
                                   {stderr_.get(), POLLIN, 0}}};
    ::poll(watched.data(), watched.size(), PatienceInMilliseconds());
    if (exit_.valid() && watched[1].revents == 0) return false;
    siginfo_t info{};
    // WNOWAIT: as long as it is a zombie, nobody else gets its id.
    const int found = ::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOHANG | WNOWAIT);
    return found < 0 ? errno != EINTR : info.si_pid == pid_;
  }

  int PatienceInMilliseconds() const {
    if (killed_) return exit_.valid() ? -1 : static_cast<int>(kTick.count());
    const SteadyTime until = failure_.ok() ? deadline_.at : kill_at_;
    const SteadyTime now = SystemClock().Steady();
    if (until <= now) return 0;
    const Milliseconds most = exit_.valid() ? Milliseconds(Seconds(60)) : kTick;
    if (until - now >= most) return static_cast<int>(most.count());
    return static_cast<int>(std::chrono::ceil<Milliseconds>(until - now).count());
  }

  void CheckTime() {
    if (killed_) return;
    const SteadyTime now = SystemClock().Steady();
    if (!failure_.ok() && now >= kill_at_) {
      ::kill(-pid_, SIGKILL);
      killed_ = true;
    } else if (deadline_.stop.stop_requested()) {
      End({Code::kCancelled, command_.argv[0] + ": the program was cancelled"});
    } else if (now >= deadline_.at) {
      End({Code::kDeadlineExceeded, command_.argv[0] + ": the program did not finish in time"});
    }
  }

  // From here on the program is only waited for; what it still says is thrown away.
  void End(Status why) {
    if (!failure_.ok()) return;
    failure_ = std::move(why);
    Close(stdin_);
    ::kill(-pid_, SIGTERM);
    kill_at_ = SystemClock().Steady() + kGrace;
  }

  void Feed() {
    if (!stdin_.valid()) return;
    if (piece_.empty()) {
      auto piece = command_.source();
      if (!piece.ok()) return End(piece.error());
      piece_ = *piece;
      if (piece_.empty()) {
        input_taken_ = true;
        return Close(stdin_);
      }
    }
    const NoBrokenPipeSignal guard;
    const ssize_t count = ::write(stdin_.get(), piece_.data(), piece_.size());
    if (count >= 0) {
      piece_ = piece_.subspan(static_cast<std::size_t>(count));
    } else if (errno != EAGAIN && errno != EINTR) {
      Close(stdin_);  // it wants no more; how it ends says why
    }
  }

  // Takes one piece of what the program says there; whether there may be more.
  bool Drain(Descriptor& from) {
    if (!from.valid()) return false;
    const ssize_t count = ::read(from.get(), buffer_.data(), buffer_.size());
    if (count < 0) return errno == EINTR;
    const auto bytes = std::span(buffer_).first(static_cast<std::size_t>(count));
    if (bytes.empty()) {
      Close(from);
    } else if (&from == &stderr_) {
      errors_ += AsText(bytes);
      if (errors_.size() > 2 * kErrorsHeld) errors_.erase(0, errors_.size() - kErrorsHeld);
    } else if (failure_.ok()) {
      if (Status taken = command_.sink(bytes); !taken.ok()) End(std::move(taken));
    }
    return !bytes.empty();
  }

  // Ends what is left of the group, takes what is left in the pipes, and lets the kernel forget it.
  Ended Reap() {
    ::kill(-pid_, SIGKILL);
    // Of a pipe's size at most: what the program started may have left the group and go on writing.
    for (Descriptor* stream : {&stdout_, &stderr_}) {
      for (int pieces = 0; pieces < kPipePieces && Drain(*stream);) ++pieces;
    }
    int status = 0;
    pid_t reaped = -1;
    do reaped = ::waitpid(pid_, &status, 0);
    while (reaped < 0 && errno == EINTR);
    pid_ = -1;
    const bool exited = reaped > 0 && WIFEXITED(status);
    return {.program = command_.argv[0],
            .exit_code = exited ? WEXITSTATUS(status) : -1,
            .signal = reaped > 0 && WIFSIGNALED(status) ? WTERMSIG(status) : 0,
            .errors = Redact(WholeWordsAtEnd(errors_, Ended::kErrorBytes)),
            .took_all_input = command_.source == nullptr || input_taken_};
  }

  const Command& command_;
  const Deadline& deadline_;
  std::vector<std::byte> buffer_;
  Descriptor wake_{-1};  // readable once a stop was requested; would wake us for ever after
  Descriptor exit_{
      -1};  // readable once the program has ended; invalid where the kernel has no such
  Descriptor stdin_{-1};
  Descriptor stdout_{-1};
  Descriptor stderr_{-1};
  pid_t pid_ = -1;
  std::span<const std::byte> piece_;  // of the source, not yet taken by the program
  bool input_taken_ = false;
  std::string errors_;
  Status failure_;  // why the program is being ended
  SteadyTime kill_at_;
  bool killed_ = false;
};

// The last lines of what a program wrote to stderr, as one.
std::string LastLines(std::string_view errors) {
  std::vector<std::string> lines;
  for (const std::string_view line : Split(errors, '\n')) {
    if (!Trim(line).empty()) lines.emplace_back(Trim(line));
  }
  if (lines.size() > kErrorLinesShown) {
    lines.erase(lines.begin(), lines.end() - kErrorLinesShown);
  }
  return ToSingleLine(Join(lines, "; "));
}

}  // namespace

Status Ended::ToStatus() const {
  if (succeeded()) return {};
  const std::string said = LastLines(errors);
  const std::string because = said.empty() ? "" : ": " + said;
  if (signal != 0) {
    return {Code::kUnavailable,
            program + " was killed by signal " + std::to_string(signal) + because};
  }
  return {Code::kUnknown, program + " exited with " + std::to_string(exit_code) + because};
}

Result<Ended> RunProgram(const Command& command, const Deadline& deadline) {
  if (command.argv.empty()) return Status(Code::kInvalidArgument, "no program was specified");
  const std::string& name = command.argv[0];
  if (deadline.stop.stop_requested())
    return Status(Code::kCancelled, name + ": the program was cancelled");
  const std::optional<std::filesystem::path> program = FindProgram(name);
  if (!program) return Status(Code::kNotFound, name + " is not installed, or is not in PATH");
  Running running(command, deadline);
  WARDEN_RETURN_IF_ERROR(running.Start(*program));
  return running.Finish();
}

}  // namespace warden
