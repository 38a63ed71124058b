// Runs the stages on this machine alone, while other runs do so on the other machines. It asks
// before each change, and waits until the old members are down (peers.h).
//
// A failure or an interruption is undone. After etcd has served the new data, only the operator
// decides that, because an undo puts writes aside. A kill leaves the journal, with which the next
// run continues or an undo goes back.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "exporter/base/env.h"
#include "exporter/restore/stages.h"

namespace warden::restore {

// The values of --until. "etcd" waits for no quorum, so that one person can start several nodes.
std::string_view UntilName(Stage stage);
std::optional<Stage> ParseUntil(std::string_view name);

enum class OperatorAnswer : std::uint8_t {
  kContinue,
  kLeave,  // ends the run here; nothing is undone
  kUndo,
};

struct LocalOptions {
  Files::Path manifests = "/etc/kubernetes/manifests";
  bool peers_stopped = false;       // the operator has made sure of it
  std::optional<Stage> until = {};  // the last stage of this run
  Milliseconds timeout{600'000};    // of each wait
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

// Runs the stages of an undo on the node that the journal names, and ignores interruptions. Also
// completes an undo that was killed. Does nothing if nothing is left.
Status UndoLocally(Journal& journal, const LocalOptions& options, const LocalContext& context);

}  // namespace warden::restore
