#include "exporter/remote/link.h"

#include <gtest/gtest.h>

#include "exporter/recover/link_adapters.h"

namespace warden::remote {
namespace {

TEST(Link, CarriesAFailureAsDataAndAcceptsAPlainMessage) {
  const auto echo = Coprocess::Start({"cat"});
  ASSERT_TRUE(echo.ok());
  Link link((*echo)->channel(), Seconds(60));
  const Status sent(Code::kAborted, "it failed", {"run ", {"recover", {"--undo"}}}, kNotADirectory);
  ASSERT_TRUE(link.SendFailure(sent).ok());
  const Status received = link.Receive().status();
  EXPECT_EQ(received.cause(), sent.cause());
  EXPECT_EQ(received.remedy(), sent.remedy());
  EXPECT_TRUE(received.Is(kNotADirectory));

  ASSERT_TRUE(link.Send({{"failure", "of an older agent"}, {"code", 5}}).ok());
  EXPECT_EQ(link.Receive().status().message(), "of an older agent");
}

TEST(Link, PollingFindsAnInterruptAndLeavesMessagesIntact) {
  const auto echo = Coprocess::Start({"cat"});
  ASSERT_TRUE(echo.ok());
  Link link((*echo)->channel(), Seconds(60));
  link.Poll();
  EXPECT_FALSE(link.interrupt().stop_requested());

  ASSERT_TRUE(link.SendHeartbeat().ok());
  ASSERT_TRUE(link.SendInterrupt().ok());
  ASSERT_TRUE(link.Send({{"offset", 0}}, "payload").ok());
  while (!link.interrupt().stop_requested()) link.Poll();
  link.Poll();
  link.Poll();
  const Result<Message> message = link.Receive();
  ASSERT_TRUE(message.ok());
  EXPECT_EQ(message->payload, "payload");
}

TEST(Link, AnAgentLetsTheOperatorsCommandFormatSuggestions) {
  const auto echo = Coprocess::Start({"cat"});
  ASSERT_TRUE(echo.ok());
  Link link((*echo)->channel(), Seconds(60));
  const recover::MemberProgress progress(link);
  const Invocation suggested{"snapshot save", {"FILE"}};

  // The link echoes, so the response is queued before the request.
  ASSERT_TRUE(link.Send({{"output", "with flags"}}).ok());
  EXPECT_EQ(progress.printer()(suggested), "with flags");
  EXPECT_EQ(*ReadRecord<Invocation>(link.Receive()->head.at("format")), suggested);

  ASSERT_TRUE(link.SendFailure({Code::kAborted, "no answer"}).ok());
  EXPECT_EQ(progress.printer()(suggested), FormatInvocation(suggested));
}

}  // namespace
}  // namespace warden::remote
