#include "exporter/kubernetes/selector.h"

#include <gtest/gtest.h>

#include "exporter/kubernetes/resource.h"

namespace warden::kubernetes {
namespace {

TEST(Selector, TakesTheNamesOfKubectl) {
  const auto matches = [](const char* name, const std::string& key) {
    return Selector{.names = {name}, .namespaces = {"shop"}}.Matches("/registry/" + key);
  };
  EXPECT_TRUE(matches("deployment/web", "deployments/shop/web"));
  EXPECT_TRUE(matches("deployments.apps/web", "deployments/shop/web"));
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

TEST(Selector, ANamespaceHasNoObjectThatOnlySharesItsName) {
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
