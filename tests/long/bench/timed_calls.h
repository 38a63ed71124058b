// The credentials and the protocol of status_calls and fleet_calls.
#pragma once

#include <grpcpp/security/credentials.h>

#include <chrono>
#include <fstream>
#include <functional>
#include <iostream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

namespace warden::bench {

inline std::string ReadAll(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

// For the files CA, CERT and KEY; without files, the calls do not use TLS.
inline std::shared_ptr<grpc::ChannelCredentials> Credentials(
    const std::vector<std::string>& files) {
  if (files.empty()) return grpc::InsecureChannelCredentials();
  return grpc::SslCredentials({.pem_root_certs = ReadAll(files[0]),
                               .pem_private_key = ReadAll(files[2]),
                               .pem_cert_chain = ReadAll(files[1])});
}

// Calls `once`, and prints "ready". Each line on standard input is a number of further times to
// call it; the answer is the nanoseconds that they took together. Returns the exit code: 1 as soon
// as `once` fails, 0 at the end of standard input.
inline int AnswerTimes(const std::function<bool()>& once) {
  if (!once()) return 1;
  std::cout << "ready" << std::endl;
  for (int times = 0; std::cin >> times;) {
    const auto started = std::chrono::steady_clock::now();
    for (int i = 0; i < times; ++i) {
      if (!once()) return 1;
    }
    std::cout << (std::chrono::steady_clock::now() - started) / std::chrono::nanoseconds(1)
              << std::endl;
  }
  return 0;
}

}  // namespace warden::bench
