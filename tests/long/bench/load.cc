// Fills an etcd with objects, and measures how long puts take while something else goes
// on.
//
//   load HOST:PORT SEED
//
// Prints "ready". Each line on standard input is a command, answered by one line:
//   write MEGABYTES    writes so much; the answer is the revision it ended at
//   create MEGABYTES   the same with only new objects
//   update MEGABYTES   the same with only existing objects
//   compact REVISION   forgets what was overwritten up to there
//   start              begins to put small objects, a few hundred a second
//   stop               ends that; the answer is the nanoseconds until each put succeeded
// Ends with its standard input, and if a call before `start` fails.

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include <chrono>
#include <iostream>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "tests/long/bench/load.grpc.pb.h"
#include "tests/long/bench/objects.h"

namespace warden::bench {
namespace {

using etcdserverpb::TxnRequest;
using std::chrono::nanoseconds;
using std::chrono::steady_clock;

// Of etcd's own limits for one transaction, 128 operations and 1.5 MiB.
constexpr int kOperationsMax = 100;
constexpr std::size_t kBytesMax = 1'000'000;
constexpr std::int64_t kLeaseSeconds = 86'400;
constexpr std::chrono::milliseconds kPutPause{3};

class Load {
 public:
  Load(const std::string& target, std::uint64_t seed)
      : channel_(grpc::CreateChannel(target, grpc::InsecureChannelCredentials())),
        kv_(etcdserverpb::KV::NewStub(channel_)),
        objects_(seed) {}

  bool GrantLease() {
    grpc::ClientContext context;
    etcdserverpb::LeaseGrantRequest request;
    request.set_ttl(kLeaseSeconds);
    etcdserverpb::LeaseGrantResponse response;
    const auto lease = etcdserverpb::Lease::NewStub(channel_);
    if (!Check(lease->LeaseGrant(&context, request, &response))) return false;
    lease_ = response.id();
    return true;
  }

  bool WriteMegabytes(std::uint64_t megabytes, Write (Objects::*next)(), std::int64_t& revision) {
    for (std::uint64_t written = 0; written < megabytes * 1'000'000;) {
      TxnRequest txn;
      std::set<std::string> changed;  // etcd takes each key once
      for (std::size_t size = 0; txn.success_size() < kOperationsMax && size < kBytesMax;) {
        const Write write = (objects_.*next)();
        if (!changed.insert(write.key).second) {
          if (next == &Objects::Update) break;  // there may be too few objects to fill it
          continue;
        }
        const std::size_t bytes = Add(write, txn);
        size += bytes;
        written += bytes;
      }
      if (!Commit(txn, revision)) return false;
    }
    return true;
  }

  bool Compact(std::int64_t revision) {
    grpc::ClientContext context;
    etcdserverpb::CompactionRequest request;
    request.set_revision(revision);
    request.set_physical(true);
    etcdserverpb::CompactionResponse response;
    return Check(kv_->Compact(&context, request, &response));
  }

  void Start() {
    durations_.clear();
    client_ = std::jthread([this](const std::stop_token& stop) { Repeat(stop); });
  }
  const std::vector<nanoseconds>& Stop() {
    client_ = {};
    return durations_;
  }

 private:
  std::size_t Add(const Write& write, TxnRequest& txn) const {
    etcdserverpb::RequestOp& operation = *txn.add_success();
    if (!write.value) {
      operation.mutable_request_delete_range()->set_key(write.key);
      return write.key.size();
    }
    etcdserverpb::PutRequest& put = *operation.mutable_request_put();
    put.set_key(write.key);
    put.set_value(*write.value);
    if (write.leased) put.set_lease(lease_);
    return write.key.size() + write.value->size();
  }

  bool Commit(const TxnRequest& txn, std::int64_t& revision) {
    grpc::ClientContext context;
    etcdserverpb::TxnResponse response;
    if (!Check(kv_->Txn(&context, txn, &response))) return false;
    revision = response.header().revision();
    return true;
  }

  bool Try(const TxnRequest& txn) {
    grpc::ClientContext context;
    etcdserverpb::TxnResponse response;
    return kv_->Txn(&context, txn, &response).ok();
  }

  static TxnRequest MakeCall(int number) {
    const std::string key = "/registry/leases/bench/" + std::to_string(number % 100);
    TxnRequest txn;
    etcdserverpb::RequestOp& operation = *txn.add_success();
    operation.mutable_request_put()->set_key(key);
    operation.mutable_request_put()->set_value(std::string(400, 'x'));
    return txn;
  }

  void Repeat(const std::stop_token& stop) {
    for (int number = 0; !stop.stop_requested(); ++number) {
      const TxnRequest txn = MakeCall(number);
      const auto started = steady_clock::now();
      // A client tries again, and waits meanwhile.
      while (!Try(txn)) {
        if (stop.stop_requested()) return;
      }
      durations_.push_back(steady_clock::now() - started);
      std::this_thread::sleep_for(kPutPause);
    }
  }

  static bool Check(const grpc::Status& status) {
    if (!status.ok()) std::cerr << "load: " << status.error_message() << '\n';
    return status.ok();
  }

  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<etcdserverpb::KV::Stub> kv_;
  Objects objects_;
  std::int64_t lease_ = 0;
  std::vector<nanoseconds> durations_;
  std::jthread client_;
};

// Carries out one command; false ends the program.
bool Obey(Load& load, const std::string& line) {
  std::istringstream words(line);
  std::string command;
  std::int64_t number = 0;
  words >> command >> number;
  if (command == "write" || command == "create" || command == "update") {
    auto next = &Objects::Next;
    if (command != "write") next = command == "create" ? &Objects::Create : &Objects::Update;
    std::int64_t revision = 0;
    if (!load.WriteMegabytes(static_cast<std::uint64_t>(number), next, revision)) return false;
    std::cout << revision;
  } else if (command == "compact") {
    if (!load.Compact(number)) return false;
    std::cout << "compacted";
  } else if (command == "start") {
    load.Start();
    std::cout << "started";
  } else if (command == "stop") {
    for (const nanoseconds duration : load.Stop()) std::cout << duration.count() << ' ';
  } else {
    std::cerr << "load: no such command: " << line << '\n';
    return false;
  }
  std::cout << std::endl;
  return true;
}

}  // namespace
}  // namespace warden::bench

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: load HOST:PORT SEED\n";
    return 2;
  }
  warden::bench::Load load(argv[1], std::stoull(argv[2]));
  if (!load.GrantLease()) return 1;
  std::cout << "ready" << std::endl;
  for (std::string line; std::getline(std::cin, line);) {
    if (!warden::bench::Obey(load, line)) return 1;
  }
  return 0;
}
