#include "exporter/manual/pages.h"

#include <gtest/gtest.h>

#include <set>

#include "exporter/manual/markdown.h"
#include "exporter/manual/render.h"
#include "exporter/manual/topics.h"
#include "exporter/page/page.h"
#include "tests/unit/page/markup.h"

namespace warden::manual {
namespace {

void Collect(const Block& block, std::set<std::string>& links, std::set<std::string>& anchors) {
  if (!block.id.empty()) anchors.insert(block.id);
  for (const Span& run : block.runs) {
    if (!run.link.empty()) links.insert(run.link);
  }
  for (const Block& child : block.children) Collect(child, links, anchors);
}

TEST(ManualPages, AreFoundByTheirTopic) {
  ASSERT_NE(FindPage("CONFIG"), nullptr);
  EXPECT_EQ(FindPage("CONFIG")->path, "docs/reference/configuration.md");
  for (const char* old :
       {"COMMANDS", "DELETED_KEYS", "DIAGNOSIS", "FROM_CRON", "GROWING", "LIMITS", "METRICS",
        "PROMETHEUS", "SECURITY", "KUBEADM", "manual", "archive", "places", "figures",
        "machine-lost", "restore-by-hand", "repairing-members", "troubleshooting", "faq"}) {
    EXPECT_NE(FindPage(old), nullptr) << old;
  }
  EXPECT_EQ(FindPage("config"), FindPage("CONFIG"));
  EXPECT_EQ(FindPage("runbooks/EtcdQuotaHigh.md"), FindPage("EtcdQuotaHigh"));
  EXPECT_EQ(FindPage("runbooks/"), FindPage("runbooks"));
  EXPECT_EQ(FindPage("runbooks")->path, "alerts/runbooks/README.md");
  EXPECT_EQ(FindPage("nothing"), nullptr);
  EXPECT_EQ(FindPage(""), nullptr);
}

TEST(ManualPages, EveryAliasLeadsToAPageAndItsSection) {
  for (const TopicAlias& alias : TopicAliases()) {
    const Page* page = FindPage(alias.name);
    ASSERT_NE(page, nullptr) << alias.name;
    std::set<std::string> links;
    std::set<std::string> anchors;
    Collect(ParseMarkdown(page->text), links, anchors);
    EXPECT_TRUE(alias.section.empty() || anchors.contains(std::string(alias.section)))
        << alias.name;
  }
}

TEST(ManualPages, EveryTopicIsThereOnce) {
  std::set<std::string> topics;
  for (const Page& page : Pages()) {
    EXPECT_EQ(FindPage(page.topic), &page) << page.path;
    EXPECT_TRUE(topics.insert(std::string(page.topic)).second) << page.topic;
  }
  EXPECT_GT(topics.size(), 80U);
}

TEST(ManualPages, EveryLinkLeadsToAHeadingThatExists) {
  std::set<std::string> reached;
  for (const Page& page : Pages()) {
    Block document = ParseMarkdown(page.text);
    ResolveLinks(document, page, "docs/");
    std::set<std::string> links;
    std::set<std::string> own;
    Collect(document, links, own);
    for (const std::string& link : links) {
      if (link.find("://") != std::string::npos) continue;
      const std::size_t hash = std::min(link.find('#'), link.size());
      const std::string topic = link.substr(0, hash);
      std::set<std::string> anchors = own;
      if (!topic.empty()) {
        ASSERT_TRUE(topic.starts_with("docs/")) << page.path << ": " << link;
        const Page* target = FindPage(topic);
        ASSERT_NE(target, nullptr) << page.path << ": " << link;
        reached.insert(std::string(target->topic));
        std::set<std::string> ignored;
        anchors.clear();
        Collect(ParseMarkdown(target->text), ignored, anchors);
      }
      if (hash < link.size()) {
        EXPECT_TRUE(anchors.contains(link.substr(hash + 1))) << page.path << ": " << link;
      }
    }
  }
  reached.insert(std::string(kContents));
  for (const Page& page : Pages()) {
    EXPECT_TRUE(reached.contains(std::string(page.topic))) << "no page links " << page.path;
  }
}

TEST(ManualPages, AreSoundHtml) {
  for (const Page& page : Pages()) {
    Block document = ParseMarkdown(page.text);
    ResolveLinks(document, page, "docs/");
    const std::string html = page::RenderContent(page.topic, RenderHtml(document), "../");
    for (const std::string& problem : page::testing::MarkupReader(html).Read().problems) {
      // The manual may name other sites.
      EXPECT_TRUE(problem.starts_with("a link to elsewhere")) << page.path << ": " << problem;
    }
  }
}

}  // namespace
}  // namespace warden::manual
