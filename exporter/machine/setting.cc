#include "exporter/machine/setting.h"

#include "exporter/base/text.h"
#include "exporter/machine/unit_syntax.h"

namespace warden::machine {
namespace {

std::string ReadForLocation(Files& files, const Files::Path& path) {
  return files.ReadAll(path, std::size_t{1} << 20)
      .IgnoreError("the unit is then reported instead of the file")
      .value_or("");
}

// Packages ship every setting as a comment, and one name can be the start of another.
bool HasSettingName(std::string_view text, std::string_view name) {
  for (const std::string_view line : Split(text, '\n')) {
    if (Trim(line).starts_with('#')) continue;
    for (std::size_t at = line.find(name); at != line.npos; at = line.find(name, at + 1)) {
      const std::string_view next = line.substr(at + name.size(), 1);
      if (next.empty() || !HasOnly(next, "-_")) return true;
    }
  }
  return false;
}

}  // namespace

void Setting::ListFields(RecordFields& fields) {
  fields("name", name);
  fields("value", value);
  fields("file", file);
}

Setting LocateSetting(Files& files, const InstalledEtcd& etcd, const std::string& flag) {
  const EtcdSettings& settings = etcd.settings;
  Setting setting{.name = "--" + flag, .value = settings.Get(flag), .file = etcd.source};
  if (settings.file) {
    setting.name = flag;
  } else if (!settings.flags.contains(flag) && settings.environment.contains(EtcdVariable(flag))) {
    setting.name = EtcdVariable(flag);
  }
  // Later files override earlier ones.
  for (const Files::Path& path : etcd.settings_files) {
    if (settings.file || HasSettingName(ReadForLocation(files, path), setting.name))
      setting.file = path.string();
  }
  return setting;
}

Setting LocateUnitSetting(Files& files, const InstalledEtcd& etcd, const std::string& key) {
  Setting setting{.name = key, .file = etcd.source};
  for (const Files::Path& path : etcd.settings_files) {
    for (const auto& [name, value] : ReadSection(ReadForLocation(files, path), "[Service]")) {
      // systemd still accepts the older or more general names.
      const bool is_alias = (key == "MemoryMax" && name == "MemoryLimit") ||
                            (key == "TimeoutStartSec" && name == "TimeoutSec");
      if (name == key || is_alias) setting = {.name = name, .value = value, .file = path.string()};
    }
  }
  return setting;
}

}  // namespace warden::machine
