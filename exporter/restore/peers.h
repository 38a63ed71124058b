// The other members of the cluster that is given up: none of them may serve any more when the new
// one begins, or clients could write to both.
//
// A peer is down if its machine refuses the connection. One that is silent may be off, or behind a
// network that fails here: it counts as down after kSilence, in which it was silent whenever it was
// asked, and is told as what it is. What is not known, since its name cannot be resolved say, is
// waited for.
//
// A peer that was seen to be down once counts as down for as long as this run: a neighbour that is
// further along starts its new member at the same address. So it has to be seen in time, and each
// node, once it has seen all others down, stays down itself for a little longer.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/restore/stages.h"

namespace warden::restore {

// For one thread.
class Peers {
 public:
  static constexpr Seconds kSilence{15};

  // The peers are the members of the plan and of the snapshot, except this node's own. Members of
  // the snapshot are left out if the source cluster can run (apart.h). `plan` and `member` outlive
  // the object.
  Peers(const Plan& plan, const std::string& name, MemberRun& member, machine::NodeContext context);

  // Asks each peer that was not seen down yet. Fails if a peer cannot be asked at all (MayPass).
  Status Look();
  // Waits until all were seen down, unless the operator has said that they `are_stopped`.
  Status Await(bool are_stopped);

 private:
  struct Peer {
    std::string name;
    std::string url;
    std::vector<std::string> client_urls;
    std::optional<SteadyTime> silent_since = {};  // it was, whenever it was asked since then
    std::string failure = {};                     // of the last time it was asked
    bool was_down = false;

    std::string Title() const { return name + " (" + url + ")"; }
  };
  void Add(const std::string& name, const std::string& url, std::vector<std::string> client_urls);
  std::vector<Peer*> Unseen();
  // The one of them that is to be asked again; null if none is silent.
  const Peer* NextSilent(const std::vector<Peer*>& unseen);
  Status Judge(Peer& peer, TcpAnswer answer, SteadyTime asked);
  // Returns whether the next peer that is up belongs to the new cluster already.
  Result<bool> AskForNewMember();
  Status NoteDown(Peer& peer, const std::string& evidence);
  Status SaveNotes(bool are_stopped);
  std::string ListMissing() const;

  const Plan& plan_;
  MemberRun& member_;
  const machine::NodeContext context_;
  std::vector<std::string> own_;
  std::vector<Peer> peers_;
  std::size_t looks_ = 0;
  std::size_t questions_ = 0;  // for new members
};

}  // namespace warden::restore
