#include "exporter/remote/link.h"

#include <gtest/gtest.h>

#include "exporter/recover/link_adapters.h"
#include "tests/unit/support/memory_file.h"
#include "tests/unit/support/memory_files.h"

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

TEST(Link, CompressesTheChunksOfAFileThatShrink) {
  const auto echo = Coprocess::Start({"cat"});
  ASSERT_TRUE(echo.ok());
  Link link((*echo)->channel(), Seconds(60));
  link.EnableCompression();
  // A whole chunk, and a rest that is too short to shrink.
  const std::string content = std::string(256 << 10, 'a') + "end";
  const testing::MemoryFile file(content);
  testing::MemoryFiles disk;
  ASSERT_TRUE(disk.MakeDirectories("/disk").ok());
  ASSERT_TRUE(link.SendFile(file).ok());
  ASSERT_TRUE(link.ReceiveFile(disk, "/disk/file").ok());
  EXPECT_TRUE(*disk.ReadAll("/disk/file", content.size()) == content);

  // Without its first chunk, which is compressed, the file has only the rest.
  ASSERT_TRUE(link.SendFile(file).ok());
  const Message first = *link.Receive();
  EXPECT_LT(first.payload.size(), 100);
  ASSERT_TRUE(link.ReceiveFile(disk, "/disk/file").ok());
  EXPECT_EQ(*disk.ReadAll("/disk/file", content.size()), "end");

  ASSERT_TRUE(link.Send({{"zstd", true}}, first.payload.substr(1)).ok());
  ASSERT_TRUE(link.SendFile(file).ok());
  EXPECT_EQ(link.ReceiveFile(disk, "/disk/file").code(), Code::kDataLoss);
  EXPECT_FALSE(link.is_broken());
}

TEST(Link, AnAgentSendsProgressOnlyOnRequest) {
  const auto echo = Coprocess::Start({"cat"});
  ASSERT_TRUE(echo.ok());
  Link link((*echo)->channel(), Seconds(60));
  recover::MemberProgress progress(link);
  EXPECT_FALSE(progress.Measure("write"));
  progress.set_measures(true);
  progress.Measure("write")(1, 2);
  EXPECT_EQ(FindInteger(link.Receive()->head, "bytes_total"), 2);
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
