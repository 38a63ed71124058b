// The last change of an object, finished work, and the short names of definitions.
#include "exporter/history/events.h"

#include <gtest/gtest.h>

#include "tests/unit/history/memory_log.h"

namespace warden::history {
namespace {

TEST(FindLastChange, IgnoresStatusUpdatesAndRequiresOneKey) {
  const std::string key = "/registry/deployments/shop/web";
  const kubernetes::Selector web{.names = {key}};
  MemoryLog log;
  log.Put(key, ObjectOf("u", R"(,"spec":1)"));
  EXPECT_EQ(FindLastChange(log, web, {}).status().code(), Code::kNotFound);
  const std::int64_t changed = log.Put(key, ObjectOf("u", R"(,"spec":2,"status":0)"));
  const auto annotate = [](const char* number) {
    return R"(,"annotations":{"deployment.kubernetes.io/revision":")" + std::string(number) + "\"}";
  };
  log.Put(key, ObjectOf("u", R"(,"spec":2,"status":1)", annotate("1")));
  log.Put(key, ObjectOf("u", R"(,"spec":2,"status":1)", annotate("2")));
  EXPECT_EQ(FindLastChange(log, web, {})->revision, changed);
  log.Put("/registry/deployments/shop/other", ObjectOf("o"));
  EXPECT_EQ(FindLastChange(log, {.namespaces = {"shop"}}, {}).status().code(),
            Code::kInvalidArgument);
}

TEST(FindLastChange, CountsEveryFieldOfAPlainKeyAndIgnoresARepeatedValue) {
  for (const std::string key : {"/users/ann", "/registry/users/ann"}) {
    MemoryLog log;
    log.Put(key, R"({"plan":"free","status":"ok"})");
    log.Put(key, R"({"plan":"gold","status":"ok"})");
    const std::int64_t changed = log.Put(key, R"({"plan":"gold","status":"banned"})");
    log.Put(key, R"({"plan":"gold","status":"banned"})");
    EXPECT_EQ(FindLastChange(log, {.names = {key}}, {})->revision, changed) << key;
  }
}

TEST(FindLastChange, TakesAChangeOfTheFinalizers) {
  const std::string key = "/registry/configmaps/shop/web";
  MemoryLog log;
  log.Put(key, ObjectOf("u", R"(,"data":1)", R"(,"finalizers":["a"])"));
  log.Put(key, ObjectOf("u", R"(,"data":2)", R"(,"finalizers":["a"])"));
  const std::int64_t changed = log.Put(key, ObjectOf("u", R"(,"data":2)"));
  EXPECT_EQ(FindLastChange(log, {.names = {key}}, {})->revision, changed);
}

TEST(FindLastChange, RecognizesTheWriteOfARestore) {
  const kubernetes::Selector key{.names = {"/a"}};
  MemoryLog log;
  log.Put("/a", "good");
  log.Put("/a", "bad");
  EXPECT_FALSE(FindLastChange(log, key, {})->is_reversal);
  log.Put("/a", "good");
  EXPECT_TRUE(FindLastChange(log, key, {})->is_reversal);
}

TEST(FindFinished, DoesNotCountAPodThatWasStopped) {
  const std::string done = "/registry/pods/shop/done";
  const std::string stopped = "/registry/pods/shop/stopped";
  MemoryLog log;
  log.Put(done, ObjectOf("a", R"(,"status":{"phase":"Succeeded"})"));
  log.Put(stopped, ObjectOf("b", R"(,"status":{"phase":"Failed"})", kDeleting));
  EXPECT_EQ(*FindFinished(log, 0, {done, stopped}, {}), std::set{done});
}

TEST(DefineTypes, LearnsShortNamesOfDeletedDefinitions) {
  const std::string definition =
      "/registry/apiextensions.k8s.io/customresourcedefinitions/certificates.example.com";
  MemoryLog log;
  log.Put(definition, ObjectOf("d", R"(,"spec":{"names":{"shortNames":["cert"]}})"));
  log.Delete(definition);
  kubernetes::Selector selector{.names = {"cert/a"}, .has_all_namespaces = true};
  ASSERT_TRUE(DefineTypes(log, {}, selector).ok());
  EXPECT_TRUE(selector.Matches("/registry/example.com/certificates/shop/a"));
  EXPECT_FALSE(selector.Matches("/registry/other.com/certificates/shop/a"));
}

}  // namespace
}  // namespace warden::history
