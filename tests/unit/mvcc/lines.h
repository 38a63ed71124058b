// Findings as the lines that people read.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/mvcc/inspect.h"

namespace warden::mvcc {

using Lines = std::vector<std::string>;

inline Lines Describe(const FindingList& list) {
  Lines lines;
  for (const bbolt::Finding& each : list.kept) lines.push_back(bbolt::Describe(each));
  EXPECT_EQ(list.count, lines.size());
  return lines;
}

}  // namespace warden::mvcc
