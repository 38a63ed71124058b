#include "exporter/base/act_as_owner.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "exporter/base/environment.h"
#include "exporter/base/posix_file.h"

namespace warden {
namespace {

using Path = std::filesystem::path;

constexpr int kLinksMax = 40;  // as the kernel has it

// Calls `look` for each directory and link from the root to the path, and follows the links. Stops
// when `look` returns that it has seen enough, or when the next step does not exist.
template <typename Look>
void Walk(const Path& path, const Look& look, int links = 0) {
  std::error_code ignored;
  const Path whole = std::filesystem::absolute(path, ignored).lexically_normal();
  Path way;
  for (auto part = whole.begin(); part != whole.end(); ++part) {
    way /= *part;
    struct stat info = {};
    if (::lstat(way.c_str(), &info) < 0 || !look(way, info)) return;
    if (!S_ISLNK(info.st_mode) || links >= kLinksMax) continue;
    Path target = way.parent_path() / std::filesystem::read_symlink(way, ignored);
    for (++part; part != whole.end(); ++part) target /= *part;
    return Walk(target, look, links + 1);
  }
}

struct Home {
  unsigned group = 0;
  std::string name;  // empty: the user is in no list
  std::string directory;
};

Home HomeOf(const PathOwner& owner) {
  std::array<char, 4096> buffer{};
  passwd entry = {};
  passwd* found = nullptr;
  ::getpwuid_r(owner.user, &entry, buffer.data(), buffer.size(), &found);
  if (found == nullptr) return {.group = owner.group, .name = "", .directory = "/"};
  return {.group = found->pw_gid, .name = found->pw_name, .directory = found->pw_dir};
}

Status CannotAct(unsigned user) {
  return {Code::kPermissionDenied,
          "cannot act as user " + std::to_string(user) +
              ", who owns the files: " + std::generic_category().message(errno),
          "run the command as that user. In a container, make the container's user the owner "
          "of the files"};
}

}  // namespace

PathOwner OwnerOnTheWay(const Path& path) {
  PathOwner owner;
  Walk(path, [&](const Path& /*way*/, const struct stat& info) {
    if (info.st_uid != 0) owner = {.user = info.st_uid, .group = info.st_gid};
    return info.st_uid == 0;
  });
  return owner;
}

struct ActAsOwner::Before {
  gid_t group = ::getegid();
  std::vector<gid_t> groups;
  std::optional<std::string> home;
  std::optional<std::string> settings;
};

Result<ActAsOwner> ActAsOwner::Of(const Path& path) {
  const PathOwner owner = OwnerOnTheWay(path);
  if (::geteuid() != 0 || owner.user == 0) return ActAsOwner(nullptr);
  auto before = std::make_unique<Before>();
  const int count = ::getgroups(0, nullptr);
  before->groups.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
  if (::getgroups(count, before->groups.data()) < 0) return CannotAct(owner.user);
  const Home home = HomeOf(owner);
  const gid_t group = home.group;
  const bool has_groups =
      home.name.empty() ? ::setgroups(1, &group) == 0 : ::initgroups(home.name.c_str(), group) == 0;
  // Root without capabilities, as in a pod, fails here, and could not restore its groups either.
  if (!has_groups) return CannotAct(owner.user);
  // From here on the end of the object takes back what was done.
  before->home = ReplaceVariable("HOME", home.directory);
  before->settings = ReplaceVariable("XDG_CONFIG_HOME", std::nullopt);
  ActAsOwner acting(std::move(before));
  if (::setegid(group) < 0 || ::seteuid(owner.user) < 0) {
    return CannotAct(owner.user);
  }
  return acting;
}

ActAsOwner::ActAsOwner(std::unique_ptr<Before> before) : before_(std::move(before)) {}

ActAsOwner::ActAsOwner(ActAsOwner&& other) noexcept = default;

ActAsOwner::~ActAsOwner() {
  if (!before_) return;
  // Root by its real id may always become root again; without, nothing that follows could be right.
  if (::seteuid(0) < 0 || ::setegid(before_->group) < 0 ||
      ::setgroups(before_->groups.size(), before_->groups.data()) < 0) {
    std::abort();
  }
  ReplaceVariable("HOME", before_->home);
  ReplaceVariable("XDG_CONFIG_HOME", before_->settings);
}

Status CheckIsOurs(const Path& path) {
  Status status;
  Walk(path, [&](const Path& way, const struct stat& info) {
    const bool is_theirs = info.st_uid != 0 && info.st_uid != ::geteuid();
    const bool is_open =
        S_ISDIR(info.st_mode) && (info.st_mode & S_IWOTH) != 0 && (info.st_mode & S_ISVTX) == 0;
    if (!is_theirs && !is_open) return true;
    status = {Code::kPermissionDenied,
              way.string() +
                  (is_theirs ? " belongs to user " + std::to_string(info.st_uid)
                             : std::string(" is writable by every user")) +
                  ", who could read or replace new files in it",
              "use a directory that only the current user can write to"};
    return false;
  });
  return status;
}

}  // namespace warden
