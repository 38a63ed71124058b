// Nobody has an address, so nobody answers.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/resolver.h"

namespace warden::testing {

class NoResolver final : public Resolver {
 public:
  Result<std::vector<IpAddress>> Resolve(const std::string& host, SteadyTime /*at*/) override {
    return Status(Code::kNotFound, host + ": no such name");
  }
};

}  // namespace warden::testing
