#include "exporter/offsite/rclone_process.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/offsite/storage_variables.h"

namespace warden::offsite {
namespace {

constexpr std::size_t kRcloneConfigBytesMax = std::size_t{1} << 20;

std::vector<std::string> CommonArguments(const std::filesystem::path& config_file) {
  std::vector<std::string> arguments = {
      // Nobody could respond to a prompt.
      "--ask-password=false",
      // Callers retry whole operations, with a backoff.
      "--retries=1", "--low-level-retries=3", "--contimeout=30s", "--timeout=1m",
      // Since 1.64, a file above 256 MiB is otherwise copied in a way that ends with a HEAD
      // request, which write-only credentials cannot make. S3 parts are still sent concurrently.
      "--multi-thread-streams=0",
      // Since 1.68, the reason for a failure is logged as a notice.
      "--log-level=NOTICE", "--use-json-log=false", "--stats=0"};
  if (!config_file.empty()) arguments.push_back("--config=" + config_file.string());
  return arguments;
}

// Whether rclone's configuration defines the remote of a URL.
bool IsDefinedInFile(const RemoteOptions& options, const Variables& variables) {
  if (!options.config_file.empty()) return true;
  // For s3://, the AWS variables are applied on top of any default [s3] section.
  const config::StorageScheme scheme = config::SchemeOf(options.remote);
  if (scheme == config::StorageScheme::kNone || scheme == config::StorageScheme::kS3) return false;
  std::string file = FirstValue(variables, {"RCLONE_CONFIG"});
  if (file.empty()) file = FirstValue(variables, {"HOME"}) + "/.config/rclone/rclone.conf";
  const auto text =
      PosixFiles().ReadAll(file, kRcloneConfigBytesMax).IgnoreError("the file is optional");
  return text && text->find("[" + RemoteName(options.remote) + "]") != std::string::npos;
}

std::vector<std::string> RcloneEnvironment(const RemoteOptions& options) {
  const Variables base = options.environment ? *options.environment : CurrentVariables();
  Variables variables =
      ApplyStorage(options.remote, options.storage, IsDefinedInFile(options, base), base);
  // The output must be the same whatever the user has set.
  variables["RCLONE_PROGRESS"] = "false";
  variables["RCLONE_VERBOSE"] = "0";
  // Building the tables for its terminal UI takes nearly half of a short call.
  variables["TCELL_MINIMIZE"] = "1";
  // Without these checks of the bucket and of new objects, an upload needs only PutObject.
  for (const char* option : {"S3_NO_CHECK_BUCKET", "S3_NO_HEAD", "GCS_NO_CHECK_BUCKET",
                             "AZUREBLOB_NO_CHECK_CONTAINER"}) {
    variables["RCLONE_" + std::string(option)] = "true";
  }
  std::vector<std::string> assignments;
  assignments.reserve(variables.size());
  for (const auto& [name, value] : variables) assignments.push_back(Join({name, value}, "="));
  return assignments;
}

}  // namespace

Result<Ended> RunRclone(const std::string& program, const RemoteOptions& options,
                        std::vector<std::string> arguments, Sink sink, const Deadline& deadline,
                        Source input) {
  Command command{.argv = {program},
                  .environment = RcloneEnvironment(options),
                  .inherits_environment = false,
                  .sink = std::move(sink)};
  if (options.environment)
    command.argv = {FindProgramIn(*options.environment, program).value_or(program).string()};
  command.source = std::move(input);
  std::ranges::move(arguments, std::back_inserter(command.argv));
  std::ranges::move(CommonArguments(options.config_file), std::back_inserter(command.argv));
  return RunProgram(command, deadline);
}

}  // namespace warden::offsite
