// Implements the stages of a restore and of its undo on one member, which they control through
// machine::MemberNode. `restore run` runs them on one host (local_run.h), and `recover` runs each
// stage on all hosts before the next begins.
//
// The stages run in the order of kStages. An undo runs kStop, kPutBack and kStart. Each stage is
// idempotent, and resumes where a killed process left off.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/machine/member_node.h"
#include "exporter/restore/run/run.h"

namespace warden::restore {

// The last three values are not stages. They say how a restore has ended.
enum class Stage : std::uint8_t {
  kPrepared,  // the old data and the node have not changed yet
  kStopping,
  kSwapping,
  kStarting,
  kChecking,
  kResuming,
  kDone,
  kUndoing,
  kUndone,
};
std::string_view StageName(Stage stage);

struct TitledStage {
  Stage stage;
  const char* title;
};
inline constexpr std::array<TitledStage, 6> kStages = {{
    {Stage::kPrepared, "Write the new data next to the old data"},
    {Stage::kStopping, "Stop the old cluster"},
    {Stage::kSwapping, "Put the new data in place, and keep the old data"},
    {Stage::kStarting, "Start etcd"},
    {Stage::kChecking, "Wait for a quorum"},
    {Stage::kResuming, "Restart the stopped clients and write the reports"},
}};

enum class UndoStage : std::uint8_t {
  kStop,     // stops a node whose data has changed
  kPutBack,  // moves the restored data aside, and the old data into its place
  kStart,    // starts what ran before the restore, and removes new data that was never in place
  kRevert,   // follows a kPutBack that has failed: the restored data returns to its place
};
std::string_view UndoStageName(UndoStage stage);

// The functions of run.h, which a test can replace.
struct DataSteps {
  std::function<Result<Journal>(const RunOptions&, const Env&)> prepare = Prepare;
  std::function<Status(Journal&, const Plan&, const Env&)> swap = Swap;
};

// One member in a restore.
struct MemberRun {
  machine::MemberNode& node;
  Env env;
  Journal journal = {};  // has no id until the first stage has run
  // Called repeatedly while the node stops.
  std::function<Status()> while_stopping = [] { return Status(); };
  bool was_running = true;  // whether etcd was running before the restore
  DataSteps steps = {};
};

// Checks that the node can be stopped and would start on the restored data, and reports any notes.
// Changes nothing.
Status CheckNode(const RunOptions& run, const MemberRun& member);

// Only the first stage needs the snapshot, and a member that PlaceMember has completed.
Status RunStage(Stage stage, const RunOptions& run, MemberRun& member);
Status RunUndoStage(UndoStage stage, MemberRun& member);

// Stored in the journal's `procedure` field, next to the node's record. A journal without such a
// record has no notes.
struct RunNotes {
  struct Step {
    std::string step;
    WallTime at{};
    void ListFields(RecordFields& fields) {
      fields("step", step);
      fields("at", at);
    }
  };
  std::vector<std::string> seen_down;  // the URLs of the old peers that the last run saw down
  bool peers_stopped = false;          // the last run had --peers-stopped
  std::vector<Step> steps;

  static RunNotes Of(const Journal& journal);
  Status Save(MemberRun& member) const;
  void ListFields(RecordFields& fields);
};
// Adds the step to the notes, unless they have it.
Status RecordStep(MemberRun& member, const std::string& step);
// Whether etcd has served the new data, which may therefore contain new writes.
bool HasServed(const Journal& journal);

}  // namespace warden::restore
