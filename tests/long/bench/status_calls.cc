// The peer of a scrape: plain Status calls, one after the other on a connection that stays open.
//
//   status_calls HOST:PORT [CA CERT KEY]
//
// Prints "ready" once the first call was answered. Each line on standard input is a number of calls
// to make; the answer is the nanoseconds that they took together. Ends with its standard input, and
// at the first call that fails.

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>

#include <chrono>
#include <iostream>

#include "exporter/proto/etcd.grpc.pb.h"
#include "tests/long/bench/timed_calls.h"

namespace warden::bench {
namespace {

bool Call(etcdserverpb::Maintenance::Stub& stub) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
  etcdserverpb::StatusResponse response;
  const grpc::Status status = stub.Status(&context, {}, &response);
  if (!status.ok()) std::cerr << "status_calls: " << status.error_message() << '\n';
  return status.ok();
}

}  // namespace
}  // namespace warden::bench

int main(int argc, char** argv) {
  if (argc != 2 && argc != 5) {
    std::cerr << "usage: status_calls HOST:PORT [CA CERT KEY]\n";
    return 2;
  }
  const auto channel =
      grpc::CreateChannel(argv[1], warden::bench::Credentials({argv + 2, argv + argc}));
  const auto stub = etcdserverpb::Maintenance::NewStub(channel);
  return warden::bench::AnswerTimes([&stub] { return warden::bench::Call(*stub); });
}
