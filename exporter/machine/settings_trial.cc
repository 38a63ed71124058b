#include "exporter/machine/settings_trial.h"

#include <fmt/core.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/machine/setting.h"
#include "exporter/machine/startup_failures.h"

namespace warden::machine {
namespace {

constexpr std::string_view kExperimental = "experimental-";

// The other experimental flags have only lost their prefix.
constexpr auto kSuccessorFlags = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"experimental-compact-hash-check-enabled", "feature-gates=CompactHashCheck="},
    {"experimental-enable-lease-checkpoint", "feature-gates=LeaseCheckpoint="},
    {"experimental-enable-lease-checkpoint-persist", "feature-gates=LeaseCheckpointPersist="},
    {"experimental-initial-corrupt-check", "feature-gates=InitialCorruptCheck="},
    {"experimental-stop-grpc-service-on-defrag", "feature-gates=StopGRPCServiceOnDefrag="},
    {"experimental-txn-mode-write-with-shared-buffer",
     "feature-gates=TxnModeWriteWithSharedBuffer="},
    {"debug", "log-level"},
    {"log-output", "log-outputs"},
    {"log-package-levels", "log-level"},
});

// How well the error matches the setting; 0 if it has neither its name nor one of its values.
std::size_t MeasureMention(const std::string& error, const TrialSetting& setting) {
  const std::string name = RE2::QuoteMeta(setting.name) + "|" + EtcdVariable(setting.name);
  if (RE2::PartialMatch(error, R"((^|[^\w-])-{0,2}()" + name + R"()($|[^\w-]))"))
    return error.size() + setting.name.size();
  std::size_t longest = 0;
  for (std::string_view value : Split(setting.value, ',')) {
    value.remove_prefix(std::min(value.find_first_not_of("[\" "), value.size()));
    value = value.substr(0, value.find_first_of("]\""));
    if (value.size() > 3 && error.find(value) != std::string::npos)
      longest = std::max(longest, value.size());
  }
  return longest;
}

// etcd stops at the first error, so this removes one culprit after another until it starts.
class SettingsTrial {
 public:
  SettingsTrial(const InstalledEtcd& etcd, const Files::Path& binary, const Env& env)
      : etcd_(etcd), binary_(binary), env_(env) {}

  SettingsVerdict Run(TrialDepth depth) && {
    verdict_.unchecked = Search(depth);
    return std::move(verdict_);
  }

 private:
  Status Search(TrialDepth depth) {
    WARDEN_ASSIGN_OR_RETURN(remaining_, ListTrialSettings(env_.files, etcd_));
    WARDEN_RETURN_IF_ERROR(RemoveRejected(TrialDepth::kSettings));
    if (depth == TrialDepth::kSettings) return {};
    WARDEN_RETURN_IF_ERROR(FindIgnored());
    return RemoveRejected(TrialDepth::kServer);
  }

  Status RemoveRejected(TrialDepth depth) {
    WARDEN_ASSIGN_OR_RETURN(std::string error, LaunchTrial(binary_, remaining_, depth, env_));
    while (!error.empty()) {
      WARDEN_ASSIGN_OR_RETURN(error, RemoveCulprit(error, depth));
    }
    return {};
  }

  // Returns the next error.
  Result<std::string> RemoveCulprit(const std::string& error, TrialDepth depth) {
    const Status unclear = NotUnderstood("the test run ended with [" + error + "]");
    // These concern the test run's user and directory, and not the member.
    const EndCause cause = ClassifyEnd(error);
    if (cause == EndCause::kPermissionDenied || cause == EndCause::kDiskFull) return unclear;

    const auto mention = [&](const TrialSetting& each) { return MeasureMention(error, each); };
    TrialSettings suspects = remaining_;
    std::ranges::stable_sort(suspects, std::greater(), mention);
    for (const TrialSetting& suspect : suspects) {
      if (suspect.name == "config-file") continue;
      TrialSettings others = remaining_;
      std::erase(others, suspect);
      WARDEN_ASSIGN_OR_RETURN(const std::string next, LaunchTrial(binary_, others, depth, env_));
      // Removing an innocent setting can cause an earlier error, which would hide this one.
      if (!next.empty() && (mention(suspect) == 0 || IsSameError(next, error))) continue;
      // The default of a removed setting may not fit the others, as for the election timeout.
      if (std::ranges::none_of(removed_, mention)) Reject(suspect, error);
      removed_.push_back(suspect);
      remaining_ = std::move(others);
      return next;
    }
    WARDEN_ASSIGN_OR_RETURN(const std::string control, LaunchTrial(binary_, {}, depth, env_));
    if (!control.empty() || !removed_.empty()) return unclear;
    verdict_.rejected.emplace_back(
        Code::kFailedPrecondition,
        "etcd rejects the settings of " + etcd_.source + ": [" + error + "]", "correct them",
        kRejectedSetting);
    return NotUnderstood("that error may hide others");
  }

  // The plain log lines of etcd 3.4 begin with the time.
  static bool IsSameError(std::string_view one, std::string_view other) {
    const auto text = [](std::string_view line) { return line.substr(line.find('|') + 1); };
    return text(one) == text(other);
  }

  void Reject(const TrialSetting& setting, const std::string& error) {
    const EndCause cause = ClassifyEnd(error);
    std::string remedy = "correct or remove " + setting.Spelling();
    if (cause == EndCause::kFlagUnknown) remedy = AdviseOnUnknown(setting);
    if (cause == EndCause::kFlagConflict)
      remedy = fmt::format("remove --{} or {}", setting.name, EtcdVariable(setting.name));
    verdict_.rejected.emplace_back(Code::kFailedPrecondition,
                                   fmt::format("etcd rejects {}: [{}]", PlaceOf(setting), error),
                                   remedy, kRejectedSetting);
  }

  Status FindIgnored() {
    for (const TrialSetting& each : remaining_) {
      const bool has_no_flag = each.name.ends_with("-security") || each.name == "unsupported-arch";
      if (each.origin == TrialSetting::Origin::kFlag || has_no_flag) continue;
      WARDEN_ASSIGN_OR_RETURN(const bool is_known, HasFlag(binary_, each.name, env_));
      // A setting that the installed version ignores too has no effect that could be lost.
      if (is_known || (!etcd_.program.empty() && !Knows(etcd_.program, each.name))) continue;
      verdict_.ignored.emplace_back(Code::kFailedPrecondition, "etcd ignores " + PlaceOf(each),
                                    AdviseOnUnknown(each));
    }
    return {};
  }

  bool Knows(const Files::Path& binary, const std::string& flag) const {
    return HasFlag(binary, flag, env_).IgnoreError("it only refines the advice").value_or(false);
  }

  std::string AdviseOnUnknown(const TrialSetting& setting) const {
    const std::string& name = setting.name;
    std::string successor = name.starts_with(kExperimental) ? name.substr(kExperimental.size())
                                                            : std::string(kExperimental) + name;
    for (const auto& [old_name, new_name] : kSuccessorFlags) {
      if (old_name == name) successor = new_name;
    }
    const TrialSetting flag{setting.origin, successor.substr(0, successor.find('=')), ""};
    if (!Knows(binary_, flag.name)) return "remove " + setting.Spelling();
    const std::string gate = successor.substr(flag.name.size());
    return fmt::format("replace {} with {}{}", setting.Spelling(), flag.Spelling(),
                       gate.empty() ? "" : gate + setting.value);
  }

  std::string PlaceOf(const TrialSetting& setting) const {
    // With a configuration file, the files of the unit are not known.
    const bool is_in_unit = etcd_.settings.file && setting.origin != TrialSetting::Origin::kFile;
    return setting.Spelling() + " in " +
           (is_in_unit ? etcd_.source : LocateSetting(env_.files, etcd_, setting.name).file);
  }

  const InstalledEtcd& etcd_;
  const Files::Path& binary_;
  const Env& env_;
  TrialSettings remaining_;
  TrialSettings removed_;
  SettingsVerdict verdict_;
};

}  // namespace

void SettingsVerdict::ListFields(RecordFields& fields) {
  fields("rejected", rejected);
  fields("ignored", ignored);
  fields("unchecked", unchecked);
}

SettingsVerdict TrySettings(const InstalledEtcd& etcd, const Files::Path& binary, TrialDepth depth,
                            const Env& env) {
  return SettingsTrial(etcd, binary, env).Run(depth);
}

}  // namespace warden::machine
