#include "exporter/backup/id_part.h"

#include <gtest/gtest.h>

namespace warden::backup {
namespace {

TEST(IdPart, IsAPrefixOfAnIdOrOfItsRandomSuffix) {
  for (const char* part : {"3fa9", "3fa9c1d2", "20261123T10", "20261123T101500042Z-3f"}) {
    EXPECT_TRUE(IsIdPart(part)) << part;
  }
  for (const char* other :
       {"3fa", "3fa9c1d2e", "latest", "backup.db", "20261123T101500042Z-3fa9c1d2"}) {
    EXPECT_FALSE(IsIdPart(other)) << other;
  }
}

TEST(IdPart, MustMatchOnlyOneBackup) {
  const std::vector<std::string> ids = {"20261123T101500042Z-3fa9c1d2",
                                        "20261124T101500042Z-3fa90000"};
  EXPECT_EQ(*CompleteId("3fa9c", ids), ids[0]);
  EXPECT_EQ(*CompleteId("20261124", ids), ids[1]);
  EXPECT_EQ(*CompleteId("c1d2", ids), "c1d2");
  EXPECT_EQ(CompleteId("3fa9", ids).status().code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace warden::backup
