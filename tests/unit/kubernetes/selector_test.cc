#include "exporter/kubernetes/selector.h"

#include <gtest/gtest.h>

#include "exporter/kubernetes/resource.h"
#include "tests/unit/support/has_parts.h"

namespace warden::kubernetes {
namespace {

TEST(Selector, AcceptsKubectlNames) {
  const auto matches = [](const char* name, const std::string& key) {
    return Selector{.names = {name}, .namespaces = {"shop"}}.Matches("/registry/" + key);
  };
  EXPECT_TRUE(matches("deployment/web", "deployments/shop/web"));
  EXPECT_TRUE(matches("deployments.apps/web", "deployments/shop/web"));
  EXPECT_TRUE(matches("deployments.v1.apps/web", "deployments/shop/web"));
  EXPECT_TRUE(matches("widgets.v1.example.com/w", "example.com/widgets/shop/w"));
  EXPECT_TRUE(matches("svc/web", "services/specs/shop/web"));
  EXPECT_TRUE(matches("Ingress/web", "ingress/shop/web"));
  EXPECT_TRUE(matches("node/a", "minions/a"));
  EXPECT_TRUE(matches("policy/p", "example.com/policies/shop/p"));
  EXPECT_TRUE(matches("secrets", "secrets/shop/a"));
  EXPECT_TRUE(matches("services.serving.knative.dev/web", "serving.knative.dev/services/shop/web"));
  EXPECT_FALSE(matches("services.serving.knative.dev/web", "services/specs/shop/web"));
  EXPECT_FALSE(matches("service/web", "serving.knative.dev/services/shop/web"));
  EXPECT_FALSE(matches("svc/web", "services/endpoints/shop/web"));
  EXPECT_FALSE(matches("deployment/web", "deployments/blog/web"));
  EXPECT_FALSE(matches("deployment/web", "namespaces/shop"));
}

TEST(Selector, ReadsATypeWithNames) {
  const auto matches = [](const std::vector<std::string>& words, const std::string& key) {
    Selector selector = ReadNames(words);
    selector.namespaces = {"shop"};
    return selector.Matches(key);
  };
  EXPECT_TRUE(matches({"secret", "db", "api"}, "/registry/secrets/shop/api"));
  EXPECT_FALSE(matches({"secret", "db"}, "/registry/secrets/shop/api"));
  EXPECT_FALSE(matches({"secret", "db"}, "/registry/configmaps/shop/db"));
  EXPECT_TRUE(matches({"ingress", "ingress"}, "/registry/ingress/shop/ingress"));
  EXPECT_FALSE(matches({"svc", "ingress"}, "/registry/ingress/shop/web"));
  EXPECT_TRUE(matches({"node", "a"}, "/registry/minions/a"));
  EXPECT_TRUE(matches({"secrets", "configmaps"}, "/registry/configmaps/shop/db"));
  EXPECT_TRUE(matches({"one", "two"}, "one"));
  EXPECT_TRUE(matches({"one", "two"}, "two"));
}

TEST(Selector, TakesTypesAloneListsAndAllNamespaces) {
  const auto matches = [](const std::vector<std::string>& words, const std::string& key) {
    Selector selector = ReadNames(words);
    const bool in_default = selector.Matches("/kubernetes.io/" + key);
    selector.has_all_namespaces = true;
    return std::pair(in_default, selector.Matches("/kubernetes.io/" + key));
  };
  EXPECT_EQ(matches({"nodes"}, "minions/a"), std::pair(true, true));
  EXPECT_EQ(matches({"secrets"}, "secrets/default/a"), std::pair(true, true));
  EXPECT_EQ(matches({"secrets,cm"}, "configmaps/shop/a"), std::pair(false, true));
  EXPECT_EQ(matches({"secret,cm", "a"}, "configmaps/shop/a"), std::pair(false, true));
  EXPECT_EQ(matches({"all"}, "services/specs/shop/a"), std::pair(false, true));
  EXPECT_EQ(matches({"all"}, "secrets/shop/a"), std::pair(false, false));
}

TEST(NameCheck, SuggestsTheNearestNames) {
  const auto suggest = [](const std::vector<std::string>& words) {
    const Selector selector = ReadNames(words);
    NameCheck check(selector);
    for (const char* key :
         {"/registry/secrets/default/password", "/registry/secrets/shop/db", "/app/config"}) {
      check.See(key);
    }
    return check.Suggestion();
  };
  EXPECT_TRUE(suggest({"secret", "pasword"}).ends_with(": secrets/password -n default"));
  EXPECT_TRUE(suggest({"secret/db"}).ends_with(": secrets/db -n shop"));
  EXPECT_TRUE(suggest({"/app/confg"}).ends_with(": /app/config"));
  EXPECT_EQ(suggest({"secret/password"}), "");
}

TEST(NameCheck, ReportsUnmatchedNames) {
  const auto missing = [](const std::vector<std::string>& words, const char* name_space = "shop") {
    Selector selector = ReadNames(words);
    selector.namespaces = {name_space};
    NameCheck check(selector);
    for (const char* key : {"one", "two", "/a", "/registry/secrets/shop/db"}) check.See(key);
    EXPECT_EQ(check.is_done(), check.Missing().empty());
    return check.Missing();
  };
  EXPECT_EQ(missing({"secret", "db"}), "");
  EXPECT_EQ(missing({"secret", "db", "typo", "two"}), "secret two, secret typo");
  EXPECT_EQ(missing({"secret/db", "secret/typo", "/a", "/b"}), "/b, secret/typo");
  EXPECT_TRUE(testing::HasParts(missing({"secret", "cm"}), {"secret cm", "TYPE NAME"}));
  EXPECT_EQ(missing({"one", "two"}), "");
  EXPECT_EQ(missing({"one", "three"}), "three");
  EXPECT_EQ(missing({"three", "one"}), "three");
  EXPECT_TRUE(testing::HasParts(missing({}, "blog"), {"blog"}));
}

TEST(Selector, ANamespaceExcludesObjectsThatOnlyShareItsName) {
  const Selector shop{.namespaces = {"shop"}};
  EXPECT_TRUE(shop.Matches("/registry/namespaces/shop"));
  EXPECT_TRUE(shop.Matches("/registry/example.com/widgets/shop/w"));
  EXPECT_FALSE(shop.Matches("/registry/example.com/shop/w"));
  EXPECT_FALSE(shop.Matches("/registry/clusterroles/shop"));
}

TEST(PublicName, IsNeverAPrefixThatWasNotConfigured) {
  EXPECT_EQ(PublicNameOf("/registry/minions/", {}), "nodes");
  EXPECT_EQ(PublicNameOf("/registry/example.com/widgets/a/b", {}), "widgets.example.com");
  EXPECT_EQ(PublicNameOf("/registry/customer-a/x", {}), "other");
  EXPECT_EQ(PublicNameOf("/vault/a/b", {}), "other");
  EXPECT_EQ(PublicNameOf("/vault/a/b", {"/vault/", "/vault/a/"}), "/vault/a/");
}

}  // namespace
}  // namespace warden::kubernetes
