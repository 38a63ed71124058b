// Files of the repository that `init` installs, as they were when the program was built.
#pragma once

#include <string_view>

namespace warden::setup {

std::string_view ServiceUnit();  // deploy/systemd/etcd-warden.service
std::string_view ServiceUser();  // deploy/systemd/sysusers.conf

}  // namespace warden::setup
