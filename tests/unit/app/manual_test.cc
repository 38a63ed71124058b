// The manual over HTTP.
#include <gtest/gtest.h>

#include "exporter/manual/search.h"
#include "tests/unit/app/page_fixture.h"

namespace warden::app {
namespace {

// The first search indexes the manual. Without optimization and on a busy host, that can take
// longer than the HTTP client waits.
void BuildSearchIndex() { ASSERT_FALSE(manual::Search("backup").empty()); }

TEST_F(PageTest, ServesTheManual) {
  Serve();
  const HttpReply contents = Get(port_, "/docs/");
  EXPECT_EQ(contents.code, 200);
  EXPECT_EQ(contents.headers.at("content-type"), "text/html; charset=utf-8");
  EXPECT_TRUE(Has(contents.body, "href=\"../docs/configuration\"")) << contents.body;
  EXPECT_EQ(Get(port_, "/docs/CONFIG").code, 200);
  EXPECT_TRUE(Has(Get(port_, "/docs/EtcdQuotaHigh").body, "<h1 id=\"etcdquotahigh\">"));
  // As runbook_url of the alerts may name it.
  const HttpReply deeper = Get(port_, "/docs/runbooks/EtcdQuotaHigh.md");
  EXPECT_EQ(deeper.code, 200);
  EXPECT_TRUE(Has(deeper.body, "href=\"../../docs/runbooks#environment\"")) << deeper.body;
}

TEST_F(PageTest, FillsTheClusterIntoTheCommandsOfTheManual) {
  Serve();
  const std::string page = Get(port_, "/docs/EtcdMemberUnreachable?cluster=watched").body;
  EXPECT_TRUE(Has(page, "export CLUSTER=watched")) << page;
  EXPECT_TRUE(Has(page, "--cluster watched"));
  EXPECT_TRUE(Has(page, "etcd_cluster=&quot;watched&quot;"));
  EXPECT_FALSE(Has(page, "$CLUSTER"));
  EXPECT_TRUE(Has(Get(port_, "/docs/EtcdMemberUnreachable?cluster=nobody").body, "$CLUSTER"));
}

TEST_F(PageTest, SaysWhichPagesTheManualHas) {
  BuildSearchIndex();
  Serve();
  const HttpReply reply = Get(port_, "/docs/nothing");
  EXPECT_EQ(reply.code, 404);
  EXPECT_TRUE(Has(reply.body, "href=\"../docs/\"")) << reply.body;
}

TEST_F(PageTest, SearchesTheManualAndEscapesTheQuery) {
  BuildSearchIndex();
  Serve();
  const HttpReply reply = Get(port_, "/docs/?q=database+space+exceeded+%22%3E%3Cxyzzy%3E");
  EXPECT_EQ(reply.code, 200);
  EXPECT_TRUE(Has(reply.body, "href=\"../docs/errors#")) << reply.body;
  EXPECT_FALSE(Has(reply.body, "<xyzzy>"));
}

}  // namespace
}  // namespace warden::app
