// A setting of etcd or of its unit, with the place where an operator would edit it.
#pragma once

#include <string>

#include "exporter/base/record.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

struct Setting {
  std::string name = {};   // as it is spelled there: "ETCD_DATA_DIR", "--data-dir" or "data-dir"
  std::string value = {};  // empty: not set
  std::string file = {};   // or the unit, if no file has it

  // "ETCD_DATA_DIR in /etc/default/etcd"
  std::string Place() const { return name + " in " + file; }
  void ListFields(RecordFields& fields);
};

Setting LocateSetting(Files& files, const InstalledEtcd& etcd, const std::string& flag);
// The same for a setting of the unit, such as "TimeoutStartSec".
Setting LocateUnitSetting(Files& files, const InstalledEtcd& etcd, const std::string& key);

}  // namespace warden::machine
