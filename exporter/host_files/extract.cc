#include "exporter/host_files/extract.h"

#include <algorithm>
#include <system_error>

#include "exporter/base/text.h"
#include "exporter/host_files/discover.h"
#include "exporter/machine/systemd.h"

namespace warden::host_files {
namespace {

// With the old CA and an empty etcd, the workers would trust an API server that has no pods.
Status CheckEtcdStaysDown(const std::vector<TreeEntry>& missing, const Files::Path& root) {
  const std::string manifest = Files::Path(kManifestDirectory).relative_path() / "etcd.yaml";
  std::error_code ignored;
  if (!std::filesystem::equivalent(root, "/", ignored) ||
      std::ranges::count(missing, manifest, &TreeEntry::path) == 0) {
    return {};
  }
  const auto state =
      machine::ReadOutput({"systemctl", "show", "--property=ActiveState", "kubelet"}, Seconds(20))
          .IgnoreError("the host may have no systemd or no kubelet");
  // Without its configuration, the kubelet is in a restart loop, which is "activating".
  if (!state || (Trim(*state) != "ActiveState=active" && Trim(*state) != "ActiveState=activating"))
    return {};
  return {Code::kFailedPrecondition, "the kubelet would start etcd before its data is restored",
          Remedy("run `systemctl stop kubelet` first, and see ", {"help", {"lost-control-plane"}})};
}

}  // namespace

Result<std::vector<TreeEntry>> Extract(const std::vector<TreeEntry>& entries,
                                       const Files::Path& root, bool is_preview) {
  Result<std::vector<TreeEntry>> missing = FindMissingEntries(root, entries);
  if (missing.status().code() == Code::kAlreadyExists) {
    return missing.error().WithRemedy(
        "nothing was written. Extract to a new directory, and copy the files that you need");
  }
  WARDEN_RETURN_IF_ERROR(missing.status());
  WARDEN_RETURN_IF_ERROR(CheckEtcdStaysDown(*missing, root));
  if (is_preview) return missing;
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(root));
  WARDEN_RETURN_IF_ERROR(CreateEntries(root, *missing));
  return missing;
}

}  // namespace warden::host_files
