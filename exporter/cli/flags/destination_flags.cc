#include "exporter/cli/flags/destination_flags.h"

#include <algorithm>
#include <future>
#include <random>

#include "exporter/backup/manifest.h"
#include "exporter/base/key_source.h"
#include "exporter/base/key_text.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/text.h"
#include "exporter/cli/output/output.h"
#include "exporter/offsite/url.h"
#include "exporter/recovery_point/download_directory.h"
#include "exporter/setup/destination.h"
#include "exporter/setup/target.h"

namespace warden::cli {
namespace {

constexpr const char* kKeyFileFlag = "--key-file";
constexpr Seconds kDestinationLoadTimeout{45};
constexpr Seconds kWaitingNoteDelay{3};

std::string FlagValue(const CLI::App& app, const char* flag) {
  const CLI::Option* option = app.get_option_no_throw(flag);
  return option == nullptr || option->results().empty() ? "" : option->results().back();
}

bool HasDestination(const std::string& config_file, const std::string& name) {
  const Result<config::ValidConfig> config = config::Load(config_file);
  return config.ok() && std::ranges::any_of((*config)->clusters, [&](const auto& cluster) {
           return cluster.backup && std::ranges::count(cluster.backup->destinations, name,
                                                       &config::DestinationConfig::name) > 0;
         });
}

bool HasOnlyPrivateKey(std::string_view bytes, const KeyText& keys) {
  if (keys.has_labels) return false;
  // These mark the other identity formats that age accepts. Their lines could be mistaken for
  // handwritten signing keys.
  for (const char* mark : {"PRIVATE KEY-----", "AGE-PLUGIN-", "age-encryption.org/", "BEGIN AGE"}) {
    if (bytes.find(mark) != std::string_view::npos) return true;
  }
  return keys.manifest_keys.empty() && !keys.age_identities.empty();
}

}  // namespace

void DeclareKeyFile(CLI::App& app) {
  if (app.get_option_no_throw(kKeyFileFlag) != nullptr) return;
  app.add_option(kKeyFileFlag,
                 "recovery.key from `init`, to decrypt and authenticate backups. Also takes "
                 "manifest.key or an age private key; repeat it to give both")
      ->each(PreloadKeyFile)
      ->take_all()
      ->type_name("FILE");
}

KeyFiles ClassifyKeyFiles(const CLI::App& app) {
  KeyFiles files;
  const CLI::Option* option = app.get_option_no_throw(kKeyFileFlag);
  if (option == nullptr) return files;
  for (const std::string& file : option->results()) {
    const auto bytes = ReadKeyBytes(file).IgnoreError("the step that uses the key reports it");
    const KeyText keys = ParseKeyText(bytes.value_or(""));
    if (bytes && HasOnlyPrivateKey(*bytes, keys)) {
      files.identity = file;
      continue;
    }
    files.signing = file;
    if (files.identity.empty() && (!bytes || !keys.age_identities.empty())) files.identity = file;
  }
  return files;
}

DestinationFlags::~DestinationFlags() {
  if (download_directory_.empty()) return;
  const auto entries = files_.ListNames(download_directory_);
  const auto is_snapshot = [](const DirectoryEntry& each) { return each.name.ends_with(".db"); };
  if (entries.ok() && std::ranges::none_of(*entries, is_snapshot))
    files_.RemoveTree(download_directory_).IgnoreError("only scratch files are left behind");
}

std::string DestinationFlags::ValueOf(const char* flag) const {
  return FlagValue(app_, flag);
}

bool DestinationFlags::given() const {
  const std::string destination = ValueOf("--destination");
  if (app_.get_option_no_throw(kKeyFileFlag) == nullptr || !setup::MayBeDestinationUrl(destination))
    return false;
  if (config_ || destination.find('/') != std::string::npos) return true;
  // A configured destination's name can contain a colon too, and then takes precedence.
  PosixFiles files;
  const std::string named = ValueOf("--config.file");
  const std::string file = named.empty() ? setup::FindConfigFile(files) : named;
  return file.empty() || !HasDestination(file, destination);
}

std::vector<std::string> DestinationFlags::Arguments() const {
  const std::string key_file = ClassifyKeyFiles(app_).signing;
  if (key_file.empty()) return {"--destination", ValueOf("--destination")};
  return {"--destination", ValueOf("--destination"), kKeyFileFlag, key_file};
}

Result<config::ValidConfig> DestinationFlags::Load(Console& console) {
  if (config_) return *config_;
  const std::string key_file = ClassifyKeyFiles(app_).signing;
  WARDEN_ASSIGN_OR_RETURN(scratch_, TemporaryDirectory::Create(files_, ScratchDirectory()));
  if (keeps_snapshots_) {
    download_directory_ =
        ScratchDirectory() / (recovery_point::kDownloadDirectoryPrefix +
                              backup::MakeId(SystemClock().Now(), std::random_device()()));
    WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(download_directory_));
  }
  const Files::Path directory =
      keeps_snapshots_ ? download_directory_ : scratch_->path() / "backups";
  WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(directory));
  const CLI::Option* unproven = app_.get_option_no_throw("--unproven");
  std::string warning;
  setup::DestinationOptions options{
      .location = ValueOf("--destination"),
      .key_file = key_file,
      .cluster = ValueOf("--cluster"),
      .accepts_unproven = unproven != nullptr && unproven->count() > 0,
      .directory = directory,
      .warn = [&](const std::string& text) { warning = text; }};
  WARDEN_RETURN_IF_ERROR(setup::ReadKeyFileStorage(files_, scratch_->path(), options));
  // Shown now, because it may explain why the destination does not respond.
  if (!warning.empty()) Note(console, "warning: " + warning);
  warning.clear();
  auto loading = std::async(std::launch::async, [&] {
    return setup::LoadDestinationConfig(
        options, files_, {.at = SystemClock().Steady() + kDestinationLoadTimeout, .stop = {}});
  });
  if (loading.wait_for(kWaitingNoteDelay) == std::future_status::timeout)
    Note(console,
         "waiting for the destination, for at most " + FormatDuration(kDestinationLoadTimeout));
  WARDEN_ASSIGN_OR_RETURN(config_, loading.get());
  if (!warning.empty()) Note(console, "warning: " + warning);
  const config::ValidConfig& loaded = config_.value();
  Note(console, "using the backups of " + loaded->clusters.front().name + " at " +
                    offsite::RemoteOfUrl(ValueOf("--destination")));
  if (keeps_snapshots_)
    Note(console, "the snapshot is saved in " + download_directory_.string() +
                      "; delete it after the restore");
  return loaded;
}

}  // namespace warden::cli
