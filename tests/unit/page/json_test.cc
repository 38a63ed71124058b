#include "exporter/page/json.h"

#include <gtest/gtest.h>

#include "tests/unit/page/models.h"

namespace warden::page {
namespace {

using testing::ClusterOf;
using testing::HealthyCluster;
using testing::ModelOf;
using warden::testing::FailStatus;
using warden::testing::MakeView;

ParsedJson Parsed(const Model& model) {
  const Result<ParsedJson> json = ParseJson(DumpJson(ToJson(model)));
  EXPECT_TRUE(json.ok());
  return json.ok() ? *json : ParsedJson();
}

TEST(StatusJson, HasWhatThePageHas) {
  const ParsedJson json = Parsed(ModelOf({HealthyCluster()}));
  EXPECT_EQ(json["all_right"], true);
  EXPECT_EQ(json["at"], "2026-11-23T10:15:04.000Z");
  const ParsedJson& cluster = json["clusters"][0];
  EXPECT_EQ(cluster["name"], "prod");
  EXPECT_EQ(cluster["state"], "ok");
  EXPECT_EQ(cluster["findings"], ParsedJson::array());
  EXPECT_EQ(cluster["voters_reachable"], 3);
  EXPECT_EQ(cluster["quorum_read"], true);
  EXPECT_EQ(cluster["members"].size(), 3U);
  EXPECT_EQ(cluster["members"][0]["raft_index"], 5000);
  EXPECT_EQ(cluster["members"][0]["raft_lag"], 0);
  EXPECT_EQ(cluster["backups"]["backups"].size(), 3U);
  EXPECT_EQ(cluster["backups"]["backups"][0]["level"], 3);
  EXPECT_EQ(cluster["backups"]["backups"][0]["asked_by"], "schedule every 1h");
  EXPECT_EQ(cluster["backups"]["objective_seconds"], 7200);
  EXPECT_FALSE(cluster.contains("consistency"));
}

TEST(StatusJson, WhatIsNotKnownIsNotZero) {
  etcd::ClusterView view = MakeView(3);
  for (auto& endpoint : view.endpoints) FailStatus(endpoint);
  const ParsedJson json = Parsed(ModelOf({ClusterOf(view, "prod", std::nullopt)}));
  EXPECT_EQ(json["all_right"], false);
  const ParsedJson& cluster = json["clusters"][0];
  EXPECT_EQ(cluster["state"], "down");
  EXPECT_TRUE(cluster["cluster_id"].is_null());
  EXPECT_TRUE(cluster["voters"].is_null());
  EXPECT_TRUE(cluster["quorum_read"].is_null());
  EXPECT_FALSE(cluster.contains("backups"));
  EXPECT_EQ(cluster["findings"][0]["alert"], "EtcdClusterUnreachable");
  EXPECT_FALSE(cluster["members"][0].contains("raft_index"));
  EXPECT_TRUE(cluster["members"][0]["id"].is_null());
}

}  // namespace
}  // namespace warden::page
