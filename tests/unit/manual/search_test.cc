#include "exporter/manual/search.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "exporter/manual/excerpt.h"
#include "exporter/manual/search_hints.h"

namespace warden::manual {
namespace {

TEST(ManualSearch, RanksTheRightPageFirst) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"schedule defrag", "defragmentation"},
      {"rejected connection from 10.0.0.1 (error tls: bad certificate)", "errors#x509"},
      {"RPO", "rpo-and-rto"},
      {"s3", "destinations"},
      {"Where do I download it?", "evaluation"},
      {"What is its overhead?", "evaluation"},
      {"Who tells me when it dies?", "evaluation"},
      {"Is it for me?", "evaluation"},
      {"what can it do", "evaluation"},
      {"What is etcd-warden?", "evaluation"},
      {"How does this tool work?", "evaluation"},
      {"how do I get started", "getting-started"},
      {"how do I restore", "restore"},
      {"why did my backup fail", "EtcdBackupFailing"},
      {"quorum loss", "restore"},
      {"schedule defragmentation", "defragmentation"},
      {"How do I restore a deleted namespace?", "deleted-keys"},
      {"how much CPU and memory do I need", "requirements"},
      {"replace a failed member", "members"},
      {"replace a member on Talos", "distributions#replace-a-member-on-talos"},
      {"rpc error: code = Unavailable desc = etcdserver: no leader", "errors#etcdserver-no-leader"},
      {"panic: tocommit(4512) is out of range [lastIndex(0)]", "errors#tocommit"},
      {R"({"level":"warn","msg":"apply request took too long","took":"3s"})", "errors#apply"},
  };
  for (const auto& [query, link] : cases) {
    const std::vector<SearchResult> results = Search(query);
    ASSERT_FALSE(results.empty()) << query;
    EXPECT_TRUE(results.front().link.starts_with(link)) << query << ": " << results.front().link;
  }
}

TEST(ManualSearch, IgnoresConversationalWords) {
  for (const std::string subject : {"replace a corrupted node", "test disk speed", "renew certs"}) {
    const std::string question = "Could someone please just " + subject + " properly for me?";
    EXPECT_EQ(Search(question).at(0).link, Search(subject).at(0).link) << subject;
  }
}

TEST(ManualSearch, FindsARunbookThroughACommonQuestion) {
  const std::string link = Search("Why are leader elections so frequent?").at(0).link;
  EXPECT_TRUE(link.starts_with("EtcdFrequentLeaderChanges")) << link;
}

// Fails if a heading is renamed without its hint.
TEST(ManualSearch, EveryHintLeadsToItsSection) {
  for (const SearchHint& hint : SearchHints()) {
    const std::vector<SearchResult> results = Search(hint.question);
    EXPECT_EQ(std::ranges::count(results, hint.link, &SearchResult::link), 1) << hint.question;
  }
}

TEST(ManualSearch, LeadsToTheErrorCatalogueForAnUnknownLogLine) {
  EXPECT_EQ(Search("etcdmain: the backup xyzzy has plugh").at(0).link, "errors");
}

TEST(ManualSearch, GivesEachResultAShortExcerptWithTheMatchesMarked) {
  for (const char* query : {"defragmenting", "restore a deleted namespace", "<script> quota"}) {
    std::string excerpts;
    for (const SearchResult& result : Search(query)) {
      const std::string excerpt = RenderExcerpt(result.link, query).markup();
      EXPECT_TRUE(excerpt.starts_with("<p>")) << result.link;
      EXPECT_LT(excerpt.size(), 1200U) << result.link;
      excerpts += excerpt;
    }
    EXPECT_NE(excerpts.find("<mark>"), std::string::npos) << query;
    EXPECT_EQ(excerpts.find("<script>"), std::string::npos) << query;
  }
  EXPECT_TRUE(RenderExcerpt("no-such-page#x", "quota").empty());
}

TEST(ManualSearch, FindsNothingWithoutAKnownWord) {
  for (const char* query : {"", "the", "xyzzy", "\xff ?!"}) EXPECT_TRUE(Search(query).empty());
  EXPECT_TRUE(Search(std::string(100'000, 'x')).empty());
}

}  // namespace
}  // namespace warden::manual
