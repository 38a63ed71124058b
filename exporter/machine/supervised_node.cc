#include "exporter/machine/supervised_node.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/etcd_log.h"

namespace warden::machine {
namespace {

class SupervisedNode final : public MemberNode {
 public:
  SupervisedNode(InstalledEtcd etcd, NodeContext context)
      : etcd_(std::move(etcd)), context_(std::move(context)) {}

  Findings CheckStart(const StartConditions& conditions,
                      const std::string& /*initial_cluster*/) override {
    Findings findings = machine::CheckStart(etcd_, conditions, context_.env);
    const Status can_stop = Execute(Control::kCheckStop);
    findings.push_back(
        {.severity = can_stop.ok() ? Severity::kOk : Severity::kError,
         .subject = "stop",
         .found = can_stop.ok() ? etcd_.source + " can be stopped" : can_stop.cause(),
         .advice = can_stop.remedy()});
    return findings;
  }
  Result<std::vector<std::string>> CheckRestore(const RestoredMember& /*member*/) override {
    WARDEN_RETURN_IF_ERROR(Execute(Control::kCheckStop));
    return std::vector<std::string>();
  }

  Status Stop() override {
    context_.env.progress.Step("stop " + etcd_.source);
    WARDEN_RETURN_IF_ERROR(Execute(Control::kStop));
    const Files::Path database = datadir::DatabaseIn(etcd_.data_dir);
    return WaitFor(context_, [&]() -> Result<std::string> {
      WARDEN_ASSIGN_OR_RETURN(const auto locked, IfPresent(context_.env.files.IsLocked(database)));
      return locked == true ? "a process still locks " + database.string() : "";
    });
  }
  Status Start() override {
    context_.env.progress.Step("start " + etcd_.source);
    WARDEN_RETURN_IF_ERROR(FixBitnamiStateFiles());
    return Execute(Control::kStart);
  }
  Status Reinstate(bool was_running) override {
    if (was_running) return Start();
    WARDEN_RETURN_IF_ERROR(FixBitnamiStateFiles());
    return Execute(Control::kRelease);
  }

  Status SetJoin(const std::string& /*initial_cluster*/) override { return {}; }
  Status SetJoined(const std::string& /*initial_cluster*/) override { return {}; }
  Status SetIdentity(const datadir::WalIds& ids) override {
    WARDEN_ASSIGN_OR_RETURN(const auto found, IfPresent(ReadIdentity()));
    if (found == ids) return {};
    if (found) {
      return {Code::kFailedPrecondition,
              etcd_.source + " was started in the meantime and holds another member's data",
              Remedy("remove the learner with ", {"member remove", {FormatId(ids.member_id)}})};
    }
    // Bitnami's start script deletes the WAL if the snap directory is missing.
    WARDEN_RETURN_IF_ERROR(context_.env.files.MakeDirectories(etcd_.data_dir / "member/snap"));
    WARDEN_RETURN_IF_ERROR(context_.env.files.MakeDirectories(WalDirectory()));
    return WriteAtomically(context_.env.files, WalDirectory() / datadir::kWalFileName,
                           datadir::EmptyWalBytes(ids));
  }

  EtcdLog ReadLog() override { return ReadEtcdLog(context_.env.files, etcd_); }
  std::string StopCommand() const override { return workload().stop_command; }
  std::string StartCommand() const override { return workload().start_command; }

 private:
  const WorkloadEtcd& workload() const { return etcd_.supervisor->workload(); }
  Status Execute(Control control) const { return etcd_.supervisor->Execute(control).status(); }
  Files::Path WalDirectory() const { return etcd_.wal_dir.value_or(etcd_.data_dir / "member/wal"); }

  // Returns the IDs that etcd would start with, or kNotFound if no WAL has a valid header.
  Result<datadir::WalIds> ReadIdentity() const {
    WARDEN_ASSIGN_OR_RETURN(const auto entries, context_.env.files.List(WalDirectory()));
    const auto log = std::ranges::find_if(entries, datadir::IsWalFile, &DirectoryEntry::name);
    if (log == entries.end()) return Status(Code::kNotFound, "no WAL");
    WARDEN_ASSIGN_OR_RETURN(const auto file, context_.env.files.Open(WalDirectory() / log->name));
    std::string head(datadir::kWalHeadBytes, '\0');
    WARDEN_RETURN_IF_ERROR(file->ReadAt(0, std::as_writable_bytes(std::span(head))).status());
    const Result<datadir::WalIds> ids = datadir::ReadWalIds(head);
    return ids.ok() ? ids : ids.error().WithCode(Code::kNotFound);
  }

  // The start scripts of Bitnami's charts up to version 10 trust two files next to the data. They
  // fail with an outdated member_id, and delete the data if member_removal.log reports a removal.
  Status FixBitnamiStateFiles() const {
    WARDEN_ASSIGN_OR_RETURN(const auto ids, IfPresent(ReadIdentity()));
    if (!ids) return {};
    Files& files = context_.env.files;
    const Files::Path removal = etcd_.data_dir.parent_path() / "member_removal.log";
    WARDEN_ASSIGN_OR_RETURN(const bool has_removal, Exists(files, removal));
    if (has_removal) WARDEN_RETURN_IF_ERROR(files.Rename(removal, removal.string() + ".old"));
    const Files::Path id_file = etcd_.data_dir / "member_id";
    WARDEN_ASSIGN_OR_RETURN(const bool has_file, Exists(files, id_file));
    WARDEN_ASSIGN_OR_RETURN(const bool had_file, HasOldIdFile());
    if (!has_file && !had_file) return {};
    // With this file, the script would update the member, which can promote a learner.
    WARDEN_ASSIGN_OR_RETURN(const bool is_voter,
                            Exists(files, datadir::DatabaseIn(etcd_.data_dir)));
    if (!is_voter) return has_file ? files.Remove(id_file) : Status();
    return WriteAtomically(files, id_file, FormatId(ids->member_id) + "\n");
  }

  // A restore has moved the file aside with the old data directory.
  Result<bool> HasOldIdFile() const {
    Files& files = context_.env.files;
    const Files::Path parent = etcd_.data_dir.parent_path();
    WARDEN_ASSIGN_OR_RETURN(const auto entries, files.List(parent));
    return std::ranges::any_of(entries, [&](const DirectoryEntry& each) {
      return each.name.starts_with(etcd_.data_dir.filename().string() + ".") &&
             MayExist(files, parent / each.name / "member_id");
    });
  }

  const InstalledEtcd etcd_;
  const NodeContext context_;
};

}  // namespace

std::string_view ControlName(Control control) {
  constexpr std::array<std::string_view, 6> kNames = {"read-log", "has-ended", "check-stop",
                                                      "stop",     "start",     "release"};
  return kNames.at(static_cast<std::size_t>(control));
}

std::unique_ptr<MemberNode> MakeSupervisedNode(const InstalledEtcd& etcd,
                                               const NodeContext& context) {
  return std::make_unique<SupervisedNode>(etcd, context);
}

}  // namespace warden::machine
