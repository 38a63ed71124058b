#include "exporter/app/actions.h"

#include <gtest/gtest.h>

#include "exporter/backup/changes.h"
#include "exporter/page/page.h"
#include "tests/unit/app/page_fixture.h"
#include "tests/unit/support/certificates.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/tls_client.h"
#include "tests/unit/support/transcript.h"

namespace warden::app {
namespace {

// Returns the text that confirms an action, or "" if the page has none.
std::string MessageOn(const std::string& page) {
  const std::size_t tag = page.find("id=\"message\"");
  if (tag == std::string::npos) return "";
  const std::size_t begin = page.find('>', tag) + 1;
  return page.substr(begin, page.find('<', begin) - begin);
}

const std::string kForm = "application/x-www-form-urlencoded";

class ActionsTest : public PageTest {
 protected:
  // Of the form on the page that this user sees.
  std::string TokenOf(const std::string& user, const std::string& action) {
    const std::string page = GetAs(user, "/backups?cluster=prod").body;
    const std::string form = "action=\"actions/" + action + "\">";
    const std::size_t begin = page.find(form);
    if (begin == std::string::npos) return "";
    const std::string field = "name=\"token\" value=\"";
    const std::size_t token = page.find(field, begin) + field.size();
    return page.substr(token, page.find('"', token) - token);
  }
  HttpReply Send(const std::string& action, const std::string& body, HttpHeaders headers = {},
                 const std::string& user = kAlice) const {
    if (!user.empty()) headers["Authorization"] = user;
    headers.emplace("Content-Type", kForm);
    return Post(port_, "/actions/" + action, body, headers);
  }
  std::vector<backup::Hold> HoldsOf(int n) {
    const auto manifest = backup::ReadManifest(posix_, dir_ / "backups", backup::IdOfBackup(n));
    EXPECT_TRUE(manifest.ok());
    return manifest.ok() ? manifest->holds : std::vector<backup::Hold>();
  }
  std::size_t Jobs() const { return runtime_->FindCluster("prod")->worker->History().size(); }
};

TEST_F(ActionsTest, TakesABackupForAUser) {
  ServeWithUsers();
  const std::string token = TokenOf(kAlice, "take");
  ASSERT_EQ(token.size(), 96U);
  const HttpReply reply = Send("take", "cluster=prod&token=" + token);
  ASSERT_EQ(reply.code, 303) << reply.body;
  const std::string location = reply.headers.at("location");
  const std::string job = location.substr(location.find("job=") + 4);
  EXPECT_EQ(location, "../backups?cluster=prod&done=take&job=" + job);
  const auto found = runtime_->FindJob(job);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->trigger.by, "user alice");
  EXPECT_EQ(found->trigger.kind, backup::TriggerKind::kManual);
  EXPECT_TRUE(std::filesystem::exists(JobFile(job))) << "it is on disk before the answer";
  EXPECT_TRUE(log_.Contains("by=\"user alice\""));
  const std::string page = GetAs(kAlice, location.substr(2)).body;
  EXPECT_TRUE(testing::HasParts(MessageOn(page), {job, "queued"}));
  EXPECT_TRUE(Has(GetAs(kAlice, "/jobs?cluster=prod").body, "id=\"job-prod-" + job + "\""))
      << "the page is no older than the job";
}

TEST_F(ActionsTest, PinsAndUnpins) {
  ServeWithUsers();
  AddBackup(1);
  const std::string which = "cluster=prod&backup=" + backup::IdOfBackup(1) + "&token=";
  const HttpReply pinned =
      Send("pin", which + TokenOf(kAlice, "pin") + "&reason=before+the+upgrade%0Ato+3.6&for=30d");
  ASSERT_EQ(pinned.code, 303) << pinned.body;
  std::vector<backup::Hold> holds = HoldsOf(1);
  ASSERT_EQ(holds.size(), 1U);
  EXPECT_EQ(holds[0].by, "user alice");
  EXPECT_EQ(holds[0].reason, "before the upgrade to 3.6");
  EXPECT_EQ(*holds[0].until - holds[0].since, Seconds(30 * 86'400));
  const std::string location = pinned.headers.at("location");
  EXPECT_EQ(location, "../backups?cluster=prod&done=pin&backup=" + backup::IdOfBackup(1) +
                          "#backup-prod-" + backup::IdOfBackup(1));
  const std::string page = GetAs(kAlice, location.substr(2, location.find('#') - 2)).body;
  testing::Transcribe(MessageOn(page));
  EXPECT_TRUE(testing::HasParts(page, {"user alice, "}));
  const HttpReply unpinned = Send("unpin", which + TokenOf(kBob, "unpin"), {}, kBob);
  EXPECT_EQ(unpinned.code, 303) << unpinned.body;
  EXPECT_TRUE(HoldsOf(1).empty());
}

TEST_F(ActionsTest, PinningAgainReplacesTheUsersOwnHold) {
  ServeWithUsers();
  AddBackup(1);
  const std::string which = "cluster=prod&backup=" + backup::IdOfBackup(1) + "&token=";
  const std::string alices = TokenOf(kAlice, "pin");
  const std::string bobs = TokenOf(kBob, "pin");
  EXPECT_EQ(Send("pin", which + alices + "&for=7d").code, 303);
  EXPECT_EQ(Send("pin", which + bobs, {}, kBob).code, 303);
  EXPECT_EQ(Send("pin", which + alices + "&reason=again").code, 303);
  const std::vector<backup::Hold> holds = HoldsOf(1);
  ASSERT_EQ(holds.size(), 2U);
  EXPECT_EQ(holds[0].by, "user bob");
  EXPECT_EQ(holds[1].reason, "again");
  EXPECT_FALSE(holds[1].until);
}

TEST_F(ActionsTest, WithoutUsersNothingIsDone) {
  Serve();
  const HttpReply reply = Send("take", "cluster=prod", {}, "");
  EXPECT_EQ(reply.code, 403);
  EXPECT_TRUE(Has(reply.body, "--web.config.file")) << reply.body;
  EXPECT_EQ(reply.headers.at("content-security-policy"), page::kContentSecurityPolicy);
  // A name that nobody has proven is none.
  EXPECT_EQ(Send("take", "cluster=prod").code, 403);
  EXPECT_EQ(Jobs(), 0U);
}

TEST_F(ActionsTest, RefusesWhatIsNotOfThePage) {
  ServeWithUsers();
  AddBackup(1);
  const std::string take = TokenOf(kAlice, "take");
  const std::string pin = TokenOf(kAlice, "pin");
  const std::string whole = "cluster=prod&token=" + take;
  const std::string backup = "cluster=prod&backup=" + backup::IdOfBackup(1) + "&token=";
  struct Case {
    const char* action;
    std::string body;
    HttpHeaders headers;
    int code;
  };
  const Case cases[] = {
      {"take", "cluster=prod", {}, 403},
      {"take", "cluster=prod&token=", {}, 403},
      {"take", "cluster=prod&token=" + pin, {}, 403},
      {"take", "cluster=prod&token=" + TokenOf(kBob, "take"), {}, 403},
      {"pin", backup + take, {}, 403},
      {"unpin", backup + pin, {}, 403},
      {"take", whole, {{"Sec-Fetch-Site", "cross-site"}}, 403},
      {"take", whole, {{"Sec-Fetch-Site", "none"}}, 403},
      {"take", whole, {{"Origin", "http://evil.example"}}, 403},
      {"take", whole, {{"Origin", "null"}}, 403},
      {"take", whole, {{"Content-Type", "text/plain"}}, 415},
      {"take", "cluster=moon&token=" + take, {}, 404},
      {"take", "cluster=watched&token=" + take, {}, 404},
      {"take", "token=" + take, {}, 404},
      {"take", "%zz", {}, 400},
      {"reload", whole, {}, 404},
      {"pin", "cluster=prod&token=" + pin, {}, 400},
      {"pin", "cluster=prod&backup=../x&token=" + pin, {}, 400},
      {"pin", "cluster=prod&backup=" + backup::IdOfBackup(2) + "&token=" + pin, {}, 404},
      {"pin", backup + pin + "&for=soon", {}, 400},
      {"pin", backup + pin + "&for=0", {}, 400},
      {"pin", backup + pin + "&for=20y", {}, 400},
      {"take", std::string(kActionBytesMax + 1, 'x'), {}, 413},
  };
  for (const Case& c : cases) {
    EXPECT_EQ(Send(c.action, c.body, c.headers).code, c.code)
        << c.action << " " << c.body.substr(0, 200) << ::testing::PrintToString(c.headers);
  }
  EXPECT_EQ(Get(port_, "/actions/take", {{"Authorization", kAlice}}).code, 405);
  EXPECT_EQ(Send("take", whole, {}, "").code, 401);
  EXPECT_EQ(Send("take", whole, {}, "Basic YWxpY2U6d3Jvbmc=").code, 401);
  EXPECT_EQ(Jobs(), 0U);
  EXPECT_TRUE(HoldsOf(1).empty());
  // What the page's own form sends, as a browser sends it.
  EXPECT_EQ(
      Send("take", whole, {{"Sec-Fetch-Site", "same-origin"}, {"Origin", "http://localhost"}}).code,
      303);
}

TEST_F(ActionsTest, TellsThatAJobCouldNotBeStored) {
  ServeWithUsers();
  const std::string token = TokenOf(kAlice, "take");
  FailJobs();
  EXPECT_EQ(Send("take", "cluster=prod&token=" + token).code, 503);
  EXPECT_EQ(Jobs(), 0U);
}

TEST_F(ActionsTest, AMessageIsNeverWhatTheAddressSays) {
  ServeWithUsers();
  AddBackup(1);
  for (const std::string& query :
       {std::string("done=take&job=nothing"), std::string("done=take"),
        std::string("done=<b>hello</b>"), std::string("done=pin&backup=../../x&cluster=prod"),
        "done=pin&backup=" + backup::IdOfBackup(2) + "&cluster=prod"}) {
    EXPECT_FALSE(Has(GetAs(kAlice, "/?" + query).body, "id=\"message\"")) << query;
  }
  testing::Transcribe(
      MessageOn(GetAs(kAlice, "/?done=pin&cluster=prod&backup=" + backup::IdOfBackup(1)).body));
}

TEST_F(ActionsTest, OnlyOperatorsAct) {
  more_config_ = "api: {operators: [alice]}\n";
  ServeWithUsers();
  AddBackup(1);
  const std::string page = GetAs(kBob, "/backups?cluster=prod").body;
  EXPECT_FALSE(Has(page, "actions/")) << page;
  EXPECT_TRUE(Has(page, "api.operators"));
  const std::string token = TokenOf(kAlice, "take");
  const HttpReply refused = Send("take", "cluster=prod&token=" + token, {}, kBob);
  EXPECT_EQ(refused.code, 403);
  EXPECT_TRUE(testing::HasParts(refused.body, {"bob", "api.operators"}));
  EXPECT_EQ(Jobs(), 0U);
  EXPECT_EQ(Send("take", "cluster=prod&token=" + token).code, 303);
}

TEST_F(ActionsTest, NobodyActsWhereNoOperatorIsNamed) {
  more_config_ = "api: {operators: []}\n";
  ServeWithUsers();
  EXPECT_EQ(TokenOf(kAlice, "take"), "");
  EXPECT_EQ(Send("take", "cluster=prod").code, 403);
}

TEST_F(ActionsTest, AsksForSoManyBackupsAnHour) {
  more_config_ = "api: {operators: [alice], max_backups_per_hour: 2}\n";
  ServeWithUsers();
  const std::string whole = "cluster=prod&token=" + TokenOf(kAlice, "take");
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Send("take", whole).code, 303);
  const HttpReply refused = Send("take", whole);
  EXPECT_EQ(refused.code, 429);
  EXPECT_TRUE(Has(refused.body, "api.max_backups_per_hour")) << refused.body;
  EXPECT_EQ(Jobs(), 2U);
}

// The roots of the system vouch for many: whoever they know may read.
TEST_F(ActionsTest, OneForWhomOnlyTheSystemVouchesMayRead) {
  testing::CertificateAuthority ca(dir_, "ca");
  ca.Issue("server");
  const testing::CertificateFiles client = ca.Issue("operator");
  setenv("SSL_CERT_FILE", ca.file().c_str(), 1);
  struct Case {
    const char* more;
    bool acts;
  };
  for (const Case& c : {Case{"", false}, Case{"  client_allowed_sans: [localhost]\n", true},
                        Case{"  client_ca_file: ca.crt\n", true}}) {
    Stop();
    Serve(
        "tls_server_config:\n  cert_file: server.crt\n  key_file: server.key\n"
        "  client_auth_type: RequireAndVerifyClientCert\n" +
        std::string(c.more));
    const testing::TlsClient known({.ca = ca.file(), .own = client});
    const HttpReply page = known.Get(port_, "/");
    EXPECT_EQ(page.code, 200);
    EXPECT_TRUE(testing::HasParts(page.body, {"<footer", " operator"}));
    EXPECT_EQ(Has(page.body, "actions/take"), c.acts) << c.more;
    server_.reset();
  }
  unsetenv("SSL_CERT_FILE");
}

// Over TLS a client's certificate says who it is, if it is verified.
TEST_F(ActionsTest, AVerifiedCertificateIsAUser) {
  testing::CertificateAuthority ca(dir_, "ca");
  ca.Issue("server");
  const testing::CertificateFiles client = ca.Issue("operator");
  struct Case {
    const char* client_auth;
    bool sends;
    bool acts;
  };
  const Case cases[] = {{"RequireAndVerifyClientCert", true, true},
                        {"VerifyClientCertIfGiven", true, true},
                        {"VerifyClientCertIfGiven", false, false},
                        {"RequireAnyClientCert", true, false},
                        {"RequestClientCert", true, false}};
  for (const Case& c : cases) {
    Stop();
    const bool verifies = std::string_view(c.client_auth).find("Verify") != std::string_view::npos;
    Serve(
        "tls_server_config:\n  cert_file: server.crt\n  key_file: server.key\n  "
        "client_auth_type: " +
        std::string(c.client_auth) + "\n" + (verifies ? "  client_ca_file: ca.crt\n" : ""));
    testing::TlsClientOptions options{.ca = ca.file()};
    if (c.sends) options.own = client;
    const std::string page = testing::TlsClient(options).Get(port_, "/").body;
    EXPECT_EQ(Has(page, "actions/take"), c.acts) << c.client_auth << c.sends << page.substr(0, 200);
    server_.reset();
  }
}

}  // namespace
}  // namespace warden::app
