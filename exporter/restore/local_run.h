// Runs the restore stages on this host, while separate runs do so on the other hosts. It prompts
// before each change, and waits until the old members are down (peers.h).
//
// A failure or an interruption is undone automatically, until etcd has served the new data. After
// that, only the operator can choose an undo, because it sets new writes aside. If the process is
// killed, the journal lets the next run continue or undo the restore.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "exporter/base/env.h"
#include "exporter/restore/stages.h"

namespace warden::restore {

// Converts the values of --stop-after. "etcd" does not wait for a quorum, so that one person can
// start several nodes.
std::string_view UntilName(Stage stage);
std::optional<Stage> ParseUntil(std::string_view name);

enum class OperatorAnswer : std::uint8_t {
  kContinue,
  kLeave,  // ends the run here; nothing is undone
  kUndo,
};

struct LocalOptions {
  Files::Path manifests = "/etc/kubernetes/manifests";
  bool peers_stopped = false;       // the operator confirms that they are stopped
  std::optional<Stage> until = {};  // the last stage of this run
  Milliseconds timeout{600'000};    // applies to each wait
};

struct LocalContext {
  Env env;
  machine::NodeProbes& probes;
  // Is called before each stage that changes something. Its failure is a failure of the stage.
  std::function<Result<OperatorAnswer>(const std::string& question)> ask = {};
  DataSteps steps = {};
};

// Restores a control-plane node up to `until`, and returns the journal. kAborted: the operator has
// ended the run. Every other failure came before the first change, or says how the undo went.
Result<Journal> RunLocally(const RunOptions& run, const LocalOptions& options,
                           const LocalContext& context);

// Runs the undo stages on the journal's node, and ignores interruptions. Also completes an undo
// that was killed. Does nothing if the undo is already complete.
Status UndoLocally(Journal& journal, const LocalOptions& options, const LocalContext& context);

}  // namespace warden::restore
