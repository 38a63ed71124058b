#include "exporter/setup/node_tools.h"

#include <fmt/core.h>

#include <functional>
#include <map>
#include <vector>

#include "exporter/base/deployment.h"
#include "exporter/base/process.h"
#include "exporter/base/sha256.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/offsite/storage_variables.h"
#include "exporter/setup/config_text.h"

namespace warden::setup {
namespace {

constexpr const char* kWardenTool = "etcd-warden";
constexpr std::string_view kToolsPrefix = "tools-";
constexpr std::size_t kToolsDigestLength = 16;
constexpr std::size_t kNodeFileBytesMax = std::size_t{4} << 20;
// etcd may share the disk. This leaves room for its next WAL files after the largest binary.
constexpr std::uint64_t kNodeFreeBytesMin = std::uint64_t{512} << 20;
constexpr auto kNodeExecutable = static_cast<std::filesystem::perms>(0755);
constexpr auto kNodeReadable = static_cast<std::filesystem::perms>(0644);

using ChunkSink = std::function<Status(std::string_view)>;

// The node may lack the image's libraries or have older ones, so a dynamically linked binary is
// copied together with its libraries and their loader.
struct ToolSet {
  std::map<std::string, Files::Path> sources;  // by file name
  std::map<std::string, std::string> loaders;  // by tool; empty for a static binary
};

Status AddTool(const std::string& name, const Files::Path& binary, ToolSet& tools) {
  // The image has no ldd, so this uses the same loader variable. A static binary prints its version
  // instead.
  std::string output;
  const Command trace{.argv = {binary.string(), "--version"},
                      .environment = {"LD_TRACE_LOADED_OBJECTS=1"},
                      .sink = [&](std::span<const std::byte> bytes) {
                        output.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
                        return Status();
                      }};
  const Deadline deadline{.at = SystemClock().Steady() + Seconds(60), .stop = {}};
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, RunProgram(trace, deadline));
  WARDEN_RETURN_IF_ERROR(ended.ToStatus());

  tools.sources[name] = binary;
  std::string& loader = tools.loaders[name];
  // adapter: glibc prints "NAME => /PATH (0x...)" for a library, and "/PATH (0x...)" for itself.
  for (const std::string_view line : Split(output, '\n')) {
    const std::size_t begin = line.find('/');
    const std::size_t end = line.rfind(" (0x");
    if (end == std::string_view::npos || begin > end) continue;
    const Files::Path library = line.substr(begin, end - begin);
    tools.sources[library.filename()] = library;
    if (Trim(line).starts_with('/')) loader = library.filename();
  }
  return {};
}

Result<ToolSet> FindTools(Files& files) {
  ToolSet tools;
  WARDEN_ASSIGN_OR_RETURN(const Files::Path own, files.ReadLink("/proc/self/exe"));
  WARDEN_RETURN_IF_ERROR(AddTool(kWardenTool, own, tools));
  // The slim image has none of these, and therefore no off-site backups.
  for (const char* name : {"rclone", "age", "age-keygen"}) {
    if (const auto binary = FindProgram(name))
      WARDEN_RETURN_IF_ERROR(AddTool(name, *binary, tools));
  }
  return tools;
}

// rclone alone can be larger than the container's memory limit.
Status ReadInChunks(Files& files, const Files::Path& path, const ChunkSink& sink) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, files.Open(path));
  std::string buffer(kSha256ReadBytes, '\0');
  for (std::uint64_t offset = 0;; offset += buffer.size()) {
    WARDEN_ASSIGN_OR_RETURN(const std::size_t size,
                            file->ReadAt(offset, std::as_writable_bytes(std::span(buffer))));
    WARDEN_RETURN_IF_ERROR(sink({buffer.data(), size}));
    if (size < buffer.size()) return {};
  }
}

// Each set has its own directory, so that an interrupted upgrade leaves the previous one usable.
Result<std::string> NameToolSet(Files& files, const ToolSet& tools) {
  Sha256 digest;
  const ChunkSink add = [&](std::string_view chunk) {
    digest.Add(chunk);
    return Status();
  };
  for (const auto& [name, source] : tools.sources)
    WARDEN_RETURN_IF_ERROR(ReadInChunks(files, source, add));
  return std::string(kToolsPrefix) + FormatHex(digest.Digest()).substr(0, kToolsDigestLength);
}

Status SetNodeMode(const Files::Path& path, std::filesystem::perms mode) {
  std::error_code error;
  std::filesystem::permissions(path, mode, error);
  if (!error) return {};
  return {Code::kUnknown, fmt::format("chmod {}: {}", path.string(), error.message())};
}

// Unlike WriteAtomically, this streams the content and sets the mode before the rename.
Status PublishNodeFile(Files& files, const Files::Path& path, std::filesystem::perms mode,
                       const std::function<Status(const ChunkSink&)>& produce) {
  const Files::Path partial = path.string() + std::string(kPartialSuffix);
  WARDEN_RETURN_IF_ERROR(files.RemoveTree(partial));
  WARDEN_ASSIGN_OR_RETURN(const auto file, files.Create(partial));
  Status done = produce(
      [&](std::string_view chunk) { return file->Append(std::as_bytes(std::span(chunk))); });
  if (done.ok()) done = SetNodeMode(partial, mode);
  if (done.ok()) done = file->Sync();
  if (done.ok()) done = file->Close();
  if (done.ok()) done = files.Rename(partial, path);
  if (done.ok()) return files.SyncDirectory(path.parent_path());
  files.Remove(partial).IgnoreError("the failed write is reported");
  return done;
}

Status UpdateNodeFile(Files& files, const Files::Path& path, std::filesystem::perms mode,
                      const std::string& text) {
  WARDEN_ASSIGN_OR_RETURN(const auto current, IfPresent(files.ReadAll(path, kNodeFileBytesMax)));
  if (current == text) return {};
  return PublishNodeFile(files, path, mode, [&](const ChunkSink& sink) { return sink(text); });
}

Status UpdateNodeScript(Files& files, const Files::Path& path, const std::string& body) {
  return UpdateNodeFile(files, path, kNodeExecutable,
                        "#!/bin/sh\n# Installed by the etcd-warden pod. Do not edit.\n" + body);
}

Status InstallToolSet(Files& files, const ToolSet& tools, const Files::Path& root) {
  const Files::Path lib = root / "lib";
  for (const Files::Path& directory : {root, lib, root / "bin"}) {
    WARDEN_RETURN_IF_ERROR(files.MakeDirectories(directory));
    WARDEN_RETURN_IF_ERROR(SetNodeMode(directory, kNodeExecutable));
  }

  for (const auto& source : tools.sources) {
    WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, lib / source.first));
    if (exists) continue;
    WARDEN_ASSIGN_OR_RETURN(const std::uint64_t free_bytes, files.FreeBytes(lib));
    if (free_bytes < kNodeFreeBytesMin)
      return {Code::kResourceExhausted, lib.string() + " has less than 512 MiB of free space"};
    const auto copy = [&](const ChunkSink& sink) {
      return ReadInChunks(files, source.second, sink);
    };
    WARDEN_RETURN_IF_ERROR(PublishNodeFile(files, lib / source.first, kNodeExecutable, copy));
  }

  for (const auto& [name, loader] : tools.loaders) {
    // LD_LIBRARY_PATH would also apply to the node's own binaries, such as ssh.
    const std::string prefix =
        loader.empty() ? "" : fmt::format(R"("$lib/{}" --library-path "$lib" )", loader);
    const std::string body =
        fmt::format("lib={}\nexec {}\"$lib/{}\" \"$@\"\n", ShellWord(lib.string()), prefix, name);
    WARDEN_RETURN_IF_ERROR(UpdateNodeScript(files, root / "bin" / name, body));
  }
  return {};
}

Status InstallNodeSettings(Files& files, const NodeToolsOptions& options) {
  config::StorageSettings storage = options.storage.settings;
  if (!options.storage.ca_pem.empty()) {
    storage.ca_file = options.directory / kStorageCaName;
    WARDEN_RETURN_IF_ERROR(
        UpdateNodeFile(files, storage.ca_file, kNodeReadable, options.storage.ca_pem));
  }

  std::string text = "# Storage settings from the chart. Variables that you set take precedence.\n";
  if (storage.proxy_url.find('@') != std::string::npos) {
    storage.proxy_url.clear();
    text += "# The proxy needs a password, so set HTTPS_PROXY yourself.\n";
  }
  for (const auto& [name, value] :
       offsite::ApplyStorage(options.destination, storage, /*is_defined=*/true, {})) {
    text += fmt::format("[ -n \"${0}\" ] || export {0}={1}\n", name, ShellWord(value));
  }
  return UpdateNodeFile(files, options.directory / "settings", kNodeReadable, text);
}

Status InstallLaunchers(Files& files, const NodeToolsOptions& options, const Files::Path& bin,
                        bool is_static) {
  const Files::Path launcher = options.directory / kWardenTool;
  const std::string quoted = ShellWord(launcher.string());
  std::string body = fmt::format(". {}\nexport PATH={}:\"$PATH\"\nexport {}={}\n",
                                 ShellWord((options.directory / "settings").string()),
                                 ShellWord(bin.string()), kCommandVariable, quoted);
  if (const std::string in_pod = GetVariable(kPodCommandVariable); !in_pod.empty())
    body += fmt::format("export {}={}\n", kPodCommandVariable, ShellWord(in_pod));
  if (!options.destination.empty())
    body += fmt::format("export {}={}\n", kNodeDestinationVariable, ShellWord(options.destination));
  if (!is_static) body += fmt::format("export {}={}\n", kLauncherVariable, quoted);
  body += fmt::format("exec {} \"$@\"\n", ShellWord((bin / kWardenTool).string()));
  WARDEN_RETURN_IF_ERROR(UpdateNodeScript(files, launcher, body));

  const std::string flag =
      options.destination.empty() ? "" : " --destination " + ShellWord(options.destination);
  return UpdateNodeScript(files, options.directory / "recover",
                          fmt::format("exec {} recover{} \"$@\"\n", quoted, flag));
}

Status RemoveOtherToolSets(Files& files, const Files::Path& directory, const std::string& current) {
  WARDEN_ASSIGN_OR_RETURN(const auto entries, files.ListNames(directory));
  for (const DirectoryEntry& entry : entries) {
    const bool is_tool_set =
        entry.name.starts_with(kToolsPrefix) && entry.name.size() == current.size() &&
        entry.name.find_first_not_of("0123456789abcdef", kToolsPrefix.size()) == std::string::npos;
    if (is_tool_set && entry.name != current)
      WARDEN_RETURN_IF_ERROR(files.RemoveTree(directory / entry.name));
  }
  return {};
}

}  // namespace

Status InstallNodeTools(Files& files, const NodeToolsOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(const ToolSet tools, FindTools(files));
  WARDEN_ASSIGN_OR_RETURN(const std::string name, NameToolSet(files, tools));
  const Files::Path root = options.directory / name;
  WARDEN_RETURN_IF_ERROR(InstallToolSet(files, tools, root));
  WARDEN_RETURN_IF_ERROR(InstallNodeSettings(files, options));
  WARDEN_RETURN_IF_ERROR(
      InstallLaunchers(files, options, root / "bin", tools.loaders.at(kWardenTool).empty()));
  return RemoveOtherToolSets(files, options.directory, name);
}

}  // namespace warden::setup
