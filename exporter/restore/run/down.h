// Whether etcds are down: the one whose data is exchanged, by the lock on its database and by its
// peer port, and the other members, which would go on to serve the old data, by theirs.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/result.h"
#include "exporter/restore/run/plan.h"

namespace warden::restore {

// What is known of URLs at which somebody may listen. A second for each that is silent.
struct Listeners {
  std::vector<std::string> answered;  // somebody does
  std::vector<std::string> silent;    // no answer: off, or out of reach from here
  std::vector<std::string> unknown;   // "http://a:2380 (there is no such name)": not to be asked

  // Whether everybody refuses.
  bool none() const { return answered.empty() && silent.empty() && unknown.empty(); }
};
// kCancelled at a stop.
Result<Listeners> AskUrls(const std::vector<std::string>& urls, const Env& env);

// Asks the members of the plan and of the snapshot, without the plan's member `except` ("" for
// none). Members of the snapshot are left out if the source cluster can run (apart.h).
Result<Listeners> FindListeners(const Plan& plan, const std::string& except, const Env& env);

// "no answer from A, B; unknown of C (why)", what keeps one from saying that nobody listens; empty
// if nothing does.
std::string DescribeDoubts(const Listeners& listeners);

// That nobody holds the database, and nobody listens at the peer URLs of its member; what was found
// then, in a few words. kFailedPrecondition: somebody does. kPermissionDenied: it cannot be told.
Result<std::string> CheckIsDown(const std::vector<std::string>& peer_urls,
                                const Files::Path& data_dir, const Env& env);

}  // namespace warden::restore
