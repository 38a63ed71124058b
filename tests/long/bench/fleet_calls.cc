// The peer of a page of many clusters: the bare calls that the page needs, all at once.
//
//   fleet_calls [CA CERT KEY] PORT...
//
// Calls Status, MemberList and a linearizable Range at each port of 127.0.0.1. Prints "ready" after
// the first round of calls. Each line on standard input is a number of rounds; the answer is the
// nanoseconds that they took together. Ends with its standard input, and after a round with a call
// that fails.

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/support/channel_arguments.h>

#include <chrono>
#include <cstddef>
#include <iostream>
#include <latch>
#include <memory>
#include <string>
#include <vector>

#include "exporter/proto/etcd.grpc.pb.h"
#include "tests/long/bench/timed_calls.h"

namespace warden::bench {
namespace {

struct Member {
  explicit Member(const std::shared_ptr<grpc::Channel>& channel)
      : maintenance(etcdserverpb::Maintenance::NewStub(channel)),
        cluster(etcdserverpb::Cluster::NewStub(channel)),
        kv(etcdserverpb::KV::NewStub(channel)) {}

  std::unique_ptr<etcdserverpb::Maintenance::Stub> maintenance;
  std::unique_ptr<etcdserverpb::Cluster::Stub> cluster;
  std::unique_ptr<etcdserverpb::KV::Stub> kv;
};

template <typename Request, typename Response>
struct Call {
  grpc::ClientContext context;
  Request request;
  Response response;
  grpc::Status status;
};
using StatusCall = Call<etcdserverpb::StatusRequest, etcdserverpb::StatusResponse>;
using ListCall = Call<etcdserverpb::MemberListRequest, etcdserverpb::MemberListResponse>;
using ReadCall = Call<etcdserverpb::RangeRequest, etcdserverpb::RangeResponse>;

// Waits until all of them have ended; false if one has failed.
class Round {
 public:
  explicit Round(const std::vector<Member>& members)
      : statuses_(members.size()),
        lists_(members.size()),
        reads_(members.size()),
        open_(3 * std::ssize(members)) {
    for (std::size_t i = 0; i < members.size(); ++i) {
      Start(statuses_[i], [&](auto... each) { members[i].maintenance->async()->Status(each...); });
      Start(lists_[i], [&](auto... each) { members[i].cluster->async()->MemberList(each...); });
      reads_[i].request.set_key("health");
      Start(reads_[i], [&](auto... each) { members[i].kv->async()->Range(each...); });
    }
  }

  bool Wait() {
    open_.wait();
    return AllSucceeded(statuses_) && AllSucceeded(lists_) && AllSucceeded(reads_);
  }

 private:
  template <typename One, typename Method>
  void Start(One& call, const Method& method) {
    call.context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(30));
    method(&call.context, &call.request, &call.response, [this, &call](const grpc::Status& status) {
      call.status = status;
      open_.count_down();
    });
  }

  template <typename One>
  static bool AllSucceeded(const std::vector<One>& calls) {
    for (const One& call : calls) {
      if (call.status.ok()) continue;
      std::cerr << "fleet_calls: " << call.status.error_message() << '\n';
      return false;
    }
    return true;
  }

  std::vector<StatusCall> statuses_;
  std::vector<ListCall> lists_;
  std::vector<ReadCall> reads_;
  std::latch open_;
};

int Run(std::vector<std::string> ports) {
  std::vector<std::string> files;
  if (ports.size() > 3 && ports[0].find('/') != std::string::npos) {
    files.assign(ports.begin(), ports.begin() + 3);
    ports.erase(ports.begin(), ports.begin() + 3);
  }
  const auto credentials = Credentials(files);
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  std::vector<Member> members;
  members.reserve(ports.size());
  for (const std::string& port : ports) {
    members.emplace_back(grpc::CreateCustomChannel("127.0.0.1:" + port, credentials, arguments));
  }
  return AnswerTimes([&] { return Round(members).Wait(); });
}

}  // namespace
}  // namespace warden::bench

int main(int argc, char** argv) {
  if (argc < 2) {
    std::cerr << "usage: fleet_calls [CA CERT KEY] PORT...\n";
    return 2;
  }
  return warden::bench::Run({argv + 1, argv + argc});
}
