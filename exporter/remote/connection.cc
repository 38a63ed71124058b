#include "exporter/remote/connection.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "exporter/base/deployment.h"
#include "exporter/base/environment.h"
#include "exporter/base/resolver.h"
#include "exporter/base/sha256.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/remote/operator_account.h"

namespace warden::remote {
namespace {

constexpr std::size_t kBinaryBytesMax = 1UL << 30;
constexpr Seconds kHandshakeTimeout{60};

// The scripts are single lines without apostrophes, so that every login shell passes them on. They
// never use exec, because the kernel kills the first shell when its parent exits.
constexpr const char* kAsRoot = R"sh(if [ "$(id -u)" = 0 ]; then sh -c "$0" sh "$@"; )sh"
                                R"sh(else sudo -n sh -c "$0" sh "$@"; fi; exit $?)sh";
constexpr const char* kRunOwn = R"sh(trap "" HUP PIPE; "$1" "$2"; exit $?)sh";
// A file system can be full or mounted noexec, so several directories are tried. If the copy cannot
// run, as on another CPU architecture, the installed binary is used instead.
constexpr const char* kRunOrCopy =
    R"sh(trap "" HUP PIPE; PATH=$PATH:/usr/local/bin:/usr/local/sbin:/usr/sbin:/sbin; )sh"
    R"sh(sum() { sha256sum 2>/dev/null <"$1" | cut -c1-64; }; )sh"
    R"sh(own=$(command -v etcd-warden); program=$own; )sh"
    R"sh(if [ -z "$own" ] || [ "$(sum "$own")" != "$1" ]; then )sh"
    R"sh(for place in /var/lib /run /var/tmp /tmp /dev/shm ""; do )sh"
    R"sh([ -n "$place" ] || { echo "no directory has room for the program" >&2; exit 1; }; )sh"
    R"sh(copy=$(mktemp -d "$place/etcd-warden.XXXXXX" 2>/dev/null) || continue; )sh"
    R"sh(program=$copy/etcd-warden; )sh"
    R"sh(head -c "$2" /dev/zero 2>/dev/null >"$program" && chmod 700 "$program" && )sh"
    R"sh([ -x "$program" ] && break; rm -r "$copy"; done; )sh"
    R"sh(clean() { rm -r "$copy"; }; trap clean EXIT; )sh"
    R"sh(echo "@etcd-warden {\"needs_program\":true}"; head -c "$2" >"$program"; )sh"
    R"sh([ "$(sum "$program")" = "$1" ] || )sh"
    R"sh({ echo "the copy of the program is damaged" >&2; exit 1; }; )sh"
    R"sh([ -z "$own" ] || "$program" version >/dev/null 2>&1 || program=$own; )sh"
    R"sh(fi; "$program" "$3"; exit $?)sh";

// Retrying such a host with another account would only repeat the wait.
constexpr ErrorReason kHostUnreachable{"host_unreachable"};

// Behind the node tools' launcher, the binary needs the loader and the libraries next to it, and a
// reinstalled node has none of them. So they are appended to a script that unpacks and runs them.
Result<std::string> BundleWithLibraries(Files& files, const Files::Path& loader) {
  const Files::Path lib = loader.parent_path();
  WARDEN_ASSIGN_OR_RETURN(const std::string maps, files.ReadAll("/proc/self/maps", 1 << 22));
  WARDEN_ASSIGN_OR_RETURN(const auto entries, files.ListNames(lib));
  std::string commands;
  std::string payload;
  for (const DirectoryEntry& entry : entries) {
    // The directory also has rclone and age, which an agent does not need.
    if (maps.find((lib / entry.name).string() + "\n") == std::string::npos) continue;
    WARDEN_ASSIGN_OR_RETURN(const std::string bytes,
                            files.ReadAll(lib / entry.name, kBinaryBytesMax));
    commands +=
        fmt::format("unpack {} {} {}\n", payload.size(), bytes.size(), ShellWord(entry.name));
    payload += bytes;
  }
  return fmt::format(R"sh(#!/bin/sh -e
[ ! -x {0} ] || exec {0} "$@"
lib=$0.lib; mkdir -p "$lib"
unpack() {{ tail -c $(({3} - $1)) "$0" 2>/dev/null | head -c "$2" >"$lib/$3"; }}
{1}chmod 700 "$lib"/*
exec "$lib"/{2} --library-path "$lib" "$lib/etcd-warden" "$@"
)sh",
                     ShellWord((lib.parent_path() / "bin" / "etcd-warden").string()), commands,
                     ShellWord(loader.filename().string()), payload.size()) +
         payload;
}

}  // namespace

Result<OwnBinary> OwnBinary::Read(Files& files) {
  constexpr const char* kOwnFile = "/proc/self/exe";
  WARDEN_ASSIGN_OR_RETURN(const Files::Path running, files.ReadLink(kOwnFile));
  // Behind a launcher, that link leads to the dynamic loader.
  const Files::Path launcher = GetVariable(kLauncherVariable);
  const Files::Path& path = launcher.empty() ? running : launcher;
  WARDEN_ASSIGN_OR_RETURN(std::string bytes, launcher.empty()
                                                 ? files.ReadAll(kOwnFile, kBinaryBytesMax)
                                                 : BundleWithLibraries(files, running));
  Sha256 digest;
  digest.Add(bytes);
  return OwnBinary{path.string(), std::move(bytes), FormatHex(digest.Digest())};
}

std::vector<std::string> AgentCommand(const SshOptions& ssh, const OwnBinary& binary) {
  if (ssh.target.empty()) return {"sh", "-c", kAsRoot, kRunOwn, binary.path, kAgentCommand};
  std::vector<std::string> argv = {"ssh",
                                   "-T",
                                   "-oBatchMode=yes",
                                   "-oConnectTimeout=10",
                                   "-oServerAliveInterval=10",
                                   "-oServerAliveCountMax=3",
                                   "-oRemoteCommand=none",
                                   "-oClearAllForwardings=yes",
                                   "-oPermitLocalCommand=no"};
  if (!ssh.config_file.empty()) argv.insert(argv.end(), {"-F", ssh.config_file});
  argv.insert(argv.end(), {"--", ssh.target, "sh", "-c", ShellWord(kAsRoot), ShellWord(kRunOrCopy),
                           binary.sha256, std::to_string(binary.bytes.size()), kAgentCommand});
  return argv;
}

Result<std::unique_ptr<Connection>> Connection::Start(std::vector<std::string> command,
                                                      Milliseconds timeout,
                                                      const OwnBinary& binary) {
  if (command.front() == "ssh" && !FindProgram("ssh")) {
    return Status(Code::kNotFound, "ssh is not in PATH",
                  "install ssh. If the members are pods or containers, run `recover "
                  "statefulset/NAME` where kubectl works, or `recover` on their host",
                  kSshMissing);
  }
  WARDEN_ASSIGN_OR_RETURN(auto process, Coprocess::Start(std::move(command)));
  auto connection = std::make_unique<Connection>(std::move(process), timeout);
  WARDEN_RETURN_IF_ERROR(connection->Handshake(binary));
  return connection;
}

Result<std::unique_ptr<Connection>> Connection::Open(const SshOptions& ssh, const OwnBinary& binary,
                                                     Milliseconds timeout) {
  const auto open = [&](std::vector<std::string> prefix) -> Result<std::unique_ptr<Connection>> {
    std::ranges::move(AgentCommand(ssh, binary), std::back_inserter(prefix));
    return Start(std::move(prefix), timeout, binary);
  };
  const std::optional<OperatorAccount> account =
      ssh.target.empty() ? std::nullopt : FindOperatorAccount();
  if (!account) return open({});
  Result<std::unique_ptr<Connection>> as_operator = open(account->command);
  if (as_operator.ok() || as_operator.error().Is(kHostUnreachable)) return as_operator;
  Result<std::unique_ptr<Connection>> as_root = open({});
  if (as_root.ok() || as_root.error().Is(kSshMissing)) return as_root;
  return as_root.error()
      .WithCode(Code::kUnavailable)
      .WithContext(
          fmt::format("ssh as {}: {}; as root", account->name, as_operator.error().cause()));
}

Status Connection::Handshake(const OwnBinary& binary) {
  Link handshake_link(process_->channel(), kHandshakeTimeout);
  Result<Message> greeting = handshake_link.Receive();
  if (greeting.ok() && FindField(greeting->head, "needs_program") != nullptr) {
    const Status sent = process_->channel().Write(binary.bytes, kHandshakeTimeout);
    greeting = sent.ok() ? handshake_link.Receive() : Result<Message>(sent);
  }
  if (!greeting.ok()) return End(greeting.error());
  version_ = FindString(greeting->head, "version").value_or("");
  if (greeting->head.contains(kAcceptsZstdField)) link_.EnableCompression();
  heartbeats_ = std::jthread([this](const std::stop_token& stop) {
    while (!stop.stop_requested() && link_.SendHeartbeat().ok()) Pause(kHeartbeat, stop);
  });
  return {};
}

// Not a stop callback: a blocked send would keep the signal thread from handling a second Ctrl-C.
void Connection::ForwardInterrupt(std::stop_token stop) {
  interrupter_ = std::jthread([this, stop = std::move(stop)](const std::stop_token& end) {
    while (!end.stop_requested() && !stop.stop_requested()) Pause(kInterruptPoll, end);
    if (!end.stop_requested()) link_.SendInterrupt().IgnoreError("the request reports the link");
  });
}

Status Connection::Explain(const Status& failure) {
  return link_.is_broken() ? End(failure) : failure;
}

Status Connection::End(const Status& failure) {
  heartbeats_.request_stop();
  const Result<Ended>& ended = process_->Finish();
  if (ended.status().code() == Code::kNotFound) return ended.error();
  const bool has_error_output = ended.ok() && !Trim(ended->errors).empty();
  if (!has_error_output) return failure.WithCode(Code::kUnavailable);
  std::vector<std::string_view> lines = Split(Trim(ended->errors), '\n');
  // kubectl adds this line to the agent's error output.
  if (lines.size() > 1 && lines.back().starts_with("command terminated with")) lines.pop_back();
  const std::string_view last = Trim(lines.back());
  ErrorReason reason;
  // adapter: ssh has one exit code for all its failures.
  if (last.starts_with("ssh: connect to host ")) reason = kHostUnreachable;
  if (last.starts_with("ssh: Could not resolve hostname ")) reason = kHostLookupFailed;
  return {Code::kUnavailable, ToSingleLine(last), {}, reason};
}

}  // namespace warden::remote
