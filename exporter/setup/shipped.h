// The repository files that `init` installs, which are embedded in the binary at build time.
#pragma once

#include <string_view>

namespace warden::setup {

std::string_view ServiceUnit();  // deploy/systemd/etcd-warden.service
std::string_view ServiceUser();  // deploy/systemd/sysusers.conf

}  // namespace warden::setup
