#include "exporter/cli/keys/past_values.h"

#include <utility>

#include "exporter/cli/output/output.h"
#include "exporter/history/before.h"

namespace warden::cli {
namespace {

Status CheckAllFound(const kubernetes::Selector& selector, const history::Values& values,
                     const history::State& state, const std::stop_token& stop) {
  kubernetes::NameCheck check(selector);
  for (const auto& each : values) check.See(each.first);
  const std::string missing = check.Missing();
  if (missing.empty() && !values.empty()) return {};
  // Searching the whole state lets the error suggest similar names.
  WARDEN_RETURN_IF_ERROR(history::CheckNames(state, kubernetes::NameCheck(selector), stop)
                             .AndRemedy("for deleted keys, add --before-deletion"));
  return {Code::kNotFound,
          state.Name() + " does not have " + (missing.empty() ? "such keys" : missing),
          "add --before-deletion for deleted keys, or -n for a namespace"};
}

}  // namespace

void PastValueFlags::Declare(CLI::App& app, const std::string& action) {
  selector.Declare(app, action);
  moment.Declare(app, action);
  before.Declare(app, action);
  past.Declare(app);
}

Result<PastValues> ReadPastValues(Console& console, const PastValueFlags& flags,
                                  const kubernetes::EncryptionKeys& encryption) {
  WARDEN_ASSIGN_OR_RETURN(kubernetes::Selector selector, flags.selector.Read());
  if (selector.empty() && flags.before.incident.empty()) {
    return Status(Code::kInvalidArgument, "no keys are selected",
                  "specify keys, or add --prefix or --namespace");
  }
  WARDEN_ASSIGN_OR_RETURN(const auto source, flags.past.Open(console));
  const Env env = source->env();
  history::StateBefore before{source->request};
  before.request.target = flags.moment.target();
  if (flags.before.given()) {
    const history::EventSearch search{flags.before.incident, flags.before.change};
    WARDEN_ASSIGN_OR_RETURN(
        before, history::FindStateBefore(before.request, search, selector, encryption, env));
  }
  WARDEN_ASSIGN_OR_RETURN(const history::State state, history::State::Open(before.request, env));
  Note(console, "reading " + state.Name());
  WARDEN_RETURN_IF_ERROR(history::DefineTypes(state, encryption, env.stop, selector));
  WARDEN_ASSIGN_OR_RETURN(
      history::Values values,
      before.deleted ? history::ReadDeletedValues(state, *before.deleted, selector, env.stop)
                     : history::ReadValues(state, selector, env.stop));
  const Status all_found = CheckAllFound(selector, values, state, env.stop);
  return PastValues{std::move(values), all_found};
}

}  // namespace warden::cli
