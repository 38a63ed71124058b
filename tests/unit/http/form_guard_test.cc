#include "exporter/http/form_guard.h"

#include <gtest/gtest.h>

#include <map>

namespace warden::http {
namespace {

using Headers = std::map<std::string, std::string, std::less<>>;

TEST(CheckOrigin, LetsPassWhatThisServersOwnPagesSend) {
  struct Case {
    Headers headers;
    std::string_view external;
    bool passes;
  };
  const Headers host = {{"host", "warden.example:12379"}};
  const auto with = [&](Headers more) {
    more.insert(host.begin(), host.end());
    return more;
  };
  const Case cases[] = {
      {host, "", true},  // a program
      {with({{"sec-fetch-site", "same-origin"}}), "", true},
      {with({{"sec-fetch-site", "same-site"}}), "", false},
      {with({{"sec-fetch-site", "cross-site"}}), "", false},
      {with({{"sec-fetch-site", "none"}}), "", false},
      {with({{"sec-fetch-site", ""}}), "", false},
      {with({{"origin", "http://warden.example:12379"}}), "", true},
      {with({{"origin", "https://WARDEN.example:12379"}}), "", true},
      {with({{"origin", "http://warden.example"}}), "", false},
      {with({{"origin", "http://evil.example"}}), "", false},
      {with({{"origin", "http://warden.example:12379.evil.example"}}), "", false},
      {with({{"origin", "warden.example:12379"}}), "", false},
      {with({{"origin", ""}}), "", false},
      {with({{"origin", "null"}}), "", false},
      {with({{"origin", "null"}, {"sec-fetch-site", "same-origin"}}), "", true},
      {with({{"origin", "null"}, {"sec-fetch-site", "cross-site"}}), "", false},
      {with({{"origin", "http://evil.example"}, {"sec-fetch-site", "same-origin"}}), "", false},
      // Behind a proxy that changes the Host.
      {with({{"origin", "https://status.example"}}), "https://status.example", true},
      {with({{"origin", "https://status.example"}}), "https://status.example:443", true},
      {with({{"origin", "https://status.example:8443"}}), "https://status.example", false},
      {with({{"origin", "https://evil.example"}}), "https://status.example", false},
      {{{"host", "a.example:443"}, {"origin", "https://a.example"}}, "", true},
      {{{"host", "a.example"}, {"origin", "https://a.example:443"}}, "", true},
      {{{"host", "[::1]:12379"}, {"origin", "http://[::1]:12379"}}, "", true},
      {{{"origin", "http://a.example"}}, "", false},
      {{{"host", ""}, {"origin", "http://"}}, "", false},
  };
  for (const Case& c : cases) {
    const Status status = CheckOrigin({.headers = c.headers}, c.external);
    EXPECT_EQ(status.ok(), c.passes)
        << ::testing::PrintToString(c.headers) << c.external << ": " << status.message();
    if (!status.ok()) {
      EXPECT_EQ(status.code(), Code::kPermissionDenied);
    }
  }
}

TEST(FormGuard, AcceptsItsOwnTokensForTheSameUserAndPurposeOnly) {
  const FormGuard guard;
  const std::string token = guard.Token("alice", "take");
  EXPECT_EQ(token.size(), 96U);
  EXPECT_TRUE(guard.Accepts(token, "alice", "take"));
  EXPECT_FALSE(guard.Accepts(token, "bob", "take"));
  EXPECT_FALSE(guard.Accepts(token, "alice", "pin"));
  EXPECT_FALSE(guard.Accepts(token, "", "take"));
  EXPECT_FALSE(guard.Accepts("", "alice", "take"));
  EXPECT_FALSE(guard.Accepts(token.substr(1), "alice", "take"));
  EXPECT_FALSE(guard.Accepts(token + "0", "alice", "take"));
  for (const std::size_t place : {0, 31, 32, 95}) {
    std::string other = token;
    other[place] = other[place] == '0' ? '1' : '0';
    EXPECT_FALSE(guard.Accepts(other, "alice", "take")) << place;
  }
}

TEST(FormGuard, KeepsUserAndPurposeApart) {
  const FormGuard guard;
  EXPECT_FALSE(guard.Accepts(guard.Token("a", "b:take"), "a:b", "take"));
  EXPECT_FALSE(guard.Accepts(guard.Token("", "take"), "take", ""));
}

TEST(FormGuard, MakesAnotherTokenEachTime) {
  const FormGuard guard;
  const std::string one = guard.Token("alice", "take");
  const std::string other = guard.Token("alice", "take");
  EXPECT_NE(one.substr(0, 32), other.substr(0, 32));
  EXPECT_NE(one.substr(32), other.substr(32));
  EXPECT_TRUE(guard.Accepts(one, "alice", "take"));
  EXPECT_TRUE(guard.Accepts(other, "alice", "take"));
  EXPECT_FALSE(guard.Accepts(one.substr(0, 32) + other.substr(32), "alice", "take"));
}

TEST(FormGuard, TokensOfAnotherProcessAreWorthNothing) {
  const FormGuard one;
  const FormGuard other;
  EXPECT_FALSE(other.Accepts(one.Token("alice", "take"), "alice", "take"));
}

}  // namespace
}  // namespace warden::http
