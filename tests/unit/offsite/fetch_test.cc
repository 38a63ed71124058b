// The way back from a directory: one backup, and what is known of all.
#include "exporter/offsite/fetch.h"

#include <gtest/gtest.h>

#include <atomic>
#include <random>

#include "exporter/base/process.h"
#include "exporter/base/text.h"
#include "exporter/offsite/handoff.h"
#include "exporter/offsite/stall_guard.h"
#include "tests/unit/offsite/copies.h"
#include "tests/unit/support/process.h"

namespace warden::offsite {
namespace {

class FetchTest : public CopiesTest {
 protected:
  // What a failed cleanup leaves in the spool would add operations, so that no `n` is the last.
  void FailNthOperation(int n) {
    std::filesystem::remove_all(source_.directory / backup::kSpoolName);
    files_.FailNth(n);
  }
};

TEST_F(FetchTest, BringsABackupBackAsItWas) {
  for (const bool compress : {true, false}) {
    destination_.compress = compress;
    destination_.name = compress ? "packed" : "plain";
    destination_.remote = (dir_ / "far").string();
    const backup::Manifest sent = Send(compress ? 1 : 2);
    const auto fetched = Fetch(sent.id);
    ASSERT_TRUE(fetched.ok()) << fetched.status().message();
    EXPECT_EQ(backup::WholeBackups(posix_, source_.directory).front(), sent.id);
    const auto manifest = backup::ReadManifest(posix_, source_.directory, sent.id);
    ASSERT_TRUE(manifest.ok());
    EXPECT_FALSE(manifest->stored) << "it is no copy";
    ASSERT_EQ(manifest->holds.size(), 1U) << "or retention would take it again at once";
    EXPECT_EQ(manifest->holds[0].by, "fetch");
    EXPECT_EQ(manifest->holds[0].until, clock_.Now() + kFetchedHold);
    EXPECT_EQ(Fetch(sent.id).status().code(), Code::kAlreadyExists);
    EXPECT_EQ(NamesIn(source_.directory / "spool" / destination_.name), Ids());
  }
}

TEST_F(FetchTest, WorksDuringAnUploadAndLeavesItsSpoolAlone) {
  const backup::Manifest first = Send(1);
  const backup::Manifest second = Send(2);
  std::filesystem::remove_all(source_.directory / backup::kCopiesName);
  const auto upload = TheStore().Lock();
  dir_.Write("backups/spool/far/upload.zst", "packed");

  const auto copy = AskForCopy(destination_, first.id, Patience());
  ASSERT_TRUE(RecordFound(source_, *copy, destination_, Unproven::kRefuse, MakeContext()).ok());
  EXPECT_TRUE(Fetch(first.id).ok());
  ASSERT_TRUE(Rebuild({.updates_ledger = false, .hands_to_retention = false}).ok());
  EXPECT_TRUE(Fetch(second.id).ok());
  EXPECT_EQ(NamesIn(source_.directory / "spool/far"), Ids{"upload.zst"});
  EXPECT_EQ(Rebuild().status().code(), Code::kFailedPrecondition);
}

TEST_F(FetchTest, OnlyADownloadWithoutProgressIsEnded) {
  const auto run = [&](std::uint64_t step, const char* seconds) {
    std::atomic<std::uint64_t> bytes = 0;
    const StallGuard guard(
        Patience(), [&] { return bytes += step; }, Milliseconds(120));
    return guard.Explain(RunProgram({.argv = {"sleep", seconds}}, guard.deadline()).status());
  };
  EXPECT_EQ(run(0, "600").code(), Code::kUnavailable);
  EXPECT_TRUE(run(1, "0.5").ok());

  std::stop_source user;
  const StallGuard guard({.at = Patience().at, .stop = user.get_token()}, [] { return 0; });
  user.request_stop();
  EXPECT_EQ(guard.Explain(RunProgram({.argv = {"sleep", "600"}}, guard.deadline()).status()).code(),
            Code::kCancelled);
}

TEST_F(FetchTest, RefusesWhatIsNotKnownOrNotWhatItSays) {
  EXPECT_EQ(Fetch(backup::IdOfBackup(1)).status().code(), Code::kNotFound);
  const backup::Manifest other = Send(1);
  const backup::Manifest sent = Send(2);
  const std::filesystem::path file = dir_ / "far" / (sent.file + ".zst");
  const std::string whole = *posix_.ReadAll(file, 1 << 24);
  const std::string another = *posix_.ReadAll(dir_ / "far" / (other.file + ".zst"), 1 << 24);
  for (const std::string& content : {whole.substr(0, 100), another, std::string("no zstd")}) {
    dir_.Write("far/" + file.filename().string(), content);
    EXPECT_EQ(Fetch(sent.id).status().code(), Code::kDataLoss);
    EXPECT_TRUE(backup::ListBackups(posix_, source_.directory)->backups.empty());
    EXPECT_TRUE(backup::ListBackups(posix_, source_.directory)->strangers.empty());
  }
  std::filesystem::remove(file);
  EXPECT_EQ(Fetch(sent.id).status().code(), Code::kNotFound);
}

// The copies are larger than the buffers between rclone and age.
class EncryptedFetchTest : public CopiesTest {
 protected:
  EncryptedFetchTest() { destination_.age_recipients = {MakeKey("key")}; }

  std::string MakeKey(const std::string& name) {
    EXPECT_EQ(testing::Run({"age-keygen", "-o", dir_ / name}).exit_code, 0);
    return std::string(Trim(testing::Run({"age-keygen", "-y", dir_ / name}).output));
  }
  // Returns the manifest of the copy.
  backup::Manifest SendLarge(int n, std::size_t bytes = 1 << 20) {
    const std::string database = testing::MakeEtcdDatabase(bytes, static_cast<std::uint32_t>(n));
    const std::string file = database + testing::Sha256(database);
    backup::Manifest manifest = Store(n);
    manifest.size_bytes = file.size();
    manifest.sha256 = testing::Sha256Hex(file);
    manifest.database_sha256 = testing::Sha256Hex(database);
    dir_.Write("backups/" + manifest.file, file);
    EXPECT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
    EXPECT_TRUE(Copy().ok());
    RemoveLocal(manifest);
    return *TheStore().Find(manifest.id);
  }
  std::string ReadCopy(const backup::Manifest& copy) {
    return *posix_.ReadAll(dir_ / "far" / copy.stored->file, 1 << 24);
  }
  Code FetchWith(const backup::Manifest& copy, const std::string& key = "key") {
    const Status fetched = Fetch(copy.id, {.identity_file = dir_ / key}).status();
    EXPECT_EQ(std::filesystem::exists(source_.directory / copy.file), fetched.ok());
    return fetched.code();
  }
};

TEST_F(EncryptedFetchTest, NeedsNoFileForTheCiphertext) {
  for (const bool compress : {true, false}) {
    destination_.compress = compress;
    const backup::Manifest copy = SendLarge(compress ? 1 : 2);
    Ids in_spool;
    files_.FailWhere([&](testing::FileOperation operation, const Files::Path& path) {
      if (operation == testing::FileOperation::kAppend && path.filename() == copy.file) {
        in_spool = NamesIn(path.parent_path());
      }
      return false;
    });
    EXPECT_EQ(FetchWith(copy), Code::kOk);
    files_.FailNever();
    EXPECT_EQ(in_spool, (Ids{".in-use", copy.file}));
  }
}

TEST_F(EncryptedFetchTest, RefusesADamagedOrReplacedCopy) {
  for (const bool compress : {true, false}) {
    destination_.compress = compress;
    const int n = compress ? 1 : 4;
    const std::string larger = ReadCopy(SendLarge(n, 2 << 20));
    const std::string similar = ReadCopy(SendLarge(n + 1));
    const backup::Manifest copy = SendLarge(n + 2);
    const std::string whole = ReadCopy(copy);
    std::vector<std::string> contents = {"", whole.substr(0, whole.size() / 2), whole + "x", larger,
                                         similar};
    for (const std::size_t at : {std::size_t{0}, whole.size() / 2, whole.size() - 1}) {
      contents.emplace_back(whole)[at] ^= 1;
    }
    for (std::size_t i = 0; i < contents.size(); ++i) {
      dir_.Write("far/" + copy.stored->file, contents[i]);
      EXPECT_EQ(FetchWith(copy), Code::kDataLoss) << copy.stored->file << ", case " << i;
    }
    dir_.Write("far/" + copy.stored->file, whole);
    EXPECT_EQ(FetchWith(copy), Code::kOk);
  }
}

TEST_F(EncryptedFetchTest, ReportsTheSideThatFailed) {
  destination_.compress = false;
  const backup::Manifest copy = SendLarge(1);
  MakeKey("other");
  EXPECT_EQ(FetchWith(copy, "other"), Code::kPermissionDenied);

  files_.FailWhere([&](testing::FileOperation operation, const Files::Path& path) {
    return operation == testing::FileOperation::kAppend && path.filename() == copy.file;
  });
  EXPECT_EQ(FetchWith(copy), Code::kUnknown);
  EXPECT_TRUE(files_.failed());
  files_.FailNever();

  std::filesystem::remove(dir_ / "far" / copy.stored->file);
  EXPECT_EQ(FetchWith(copy), Code::kNotFound);
}

TEST(HandOffTest, JoinsSmallPiecesAndKeepsTheirOrder) {
  std::string sent;
  std::vector<std::string> received;
  const auto produce = [&](const Sink& sink) -> Status {
    std::mt19937 random(1);
    for (std::size_t size = 1; size < 1'000'000; size += size / 8 + 1) {
      const std::string piece(size, static_cast<char>(random()));
      sent += piece;
      WARDEN_RETURN_IF_ERROR(sink(std::as_bytes(std::span(piece))));
    }
    return {};
  };
  const auto consume = [&](const Source& source) {
    return Pump(source, [&](std::span<const std::byte> bytes) {
      received.emplace_back(AsText(bytes));
      return Status();
    });
  };
  ASSERT_TRUE(HandOff(produce, consume).ok());
  EXPECT_TRUE(Join(received, "") == sent);
  EXPECT_GT(received.front().size(), 1000U);
}

TEST_F(FetchTest, LeavesNothingBehindWhateverFails) {
  const backup::Manifest sent = Send(1);
  for (int n = 1;; ++n) {
    const std::string when = "operation " + std::to_string(n);
    FailNthOperation(n);
    const auto fetched = Fetch(sent.id);
    const bool failed = files_.failed();
    files_.FailNever();
    const auto listing = backup::ListBackups(posix_, source_.directory);
    EXPECT_TRUE(listing->strangers.empty()) << when;
    EXPECT_EQ(backup::WholeBackups(posix_, source_.directory).size(), fetched.ok() ? 1U : 0U)
        << when << fetched.status().message();
    if (!failed) {
      EXPECT_GT(n, 15);
      return;
    }
    if (fetched.ok()) RemoveLocal(sent);
    EXPECT_EQ(Known(), Ids{sent.id}) << when;
  }
}

TEST_F(FetchTest, RepairsADamagedBackupAndKeepsItsPinWhateverFails) {
  const backup::Manifest sent = Send(1);
  ASSERT_TRUE(Fetch(sent.id).ok());
  const auto path = source_.directory / sent.file;
  const std::string whole = *posix_.ReadAll(path, 1 << 24);
  std::string damaged = whole;
  damaged[damaged.size() / 2] ^= 1;
  const auto pin = [](backup::Manifest& manifest) {
    manifest.holds = {{.by = "manual", .since = {}, .until = {}, .reason = "important"}};
    manifest.quarantined = "a drill found damage";
  };
  for (int n = 1;; ++n) {
    const std::string when = "operation " + std::to_string(n);
    dir_.Write(std::filesystem::relative(path, dir_.path()).string(), damaged);
    ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, sent.id, pin).ok());
    FailNthOperation(n);
    const auto fetched = Fetch(sent.id);
    const bool failed = files_.failed();
    files_.FailNever();
    const auto manifest = backup::ReadManifest(posix_, source_.directory, sent.id);
    ASSERT_TRUE(manifest.ok()) << when;
    ASSERT_FALSE(manifest->holds.empty()) << when;
    EXPECT_EQ(manifest->holds[0].reason, "important") << when;
    const std::string now = *posix_.ReadAll(path, 1 << 24);
    EXPECT_TRUE(now == whole || now == damaged) << when;
    if (fetched.ok()) {
      EXPECT_EQ(now, whole) << when;
      EXPECT_EQ(manifest->quarantined, "") << when;
      EXPECT_EQ(manifest->holds.size(), 2U) << when;
    }
    if (!failed) {
      EXPECT_TRUE(fetched.ok()) << fetched.status().message();
      return;
    }
  }
}

TEST_F(FetchTest, LeavesABackupInQuarantineWhoseCopyIsTheSame) {
  const backup::Manifest sent = Send(1);
  ASSERT_TRUE(Fetch(sent.id).ok());
  const auto quarantine = [](backup::Manifest& manifest) { manifest.quarantined = "bad"; };
  ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, sent.id, quarantine).ok());
  EXPECT_EQ(Fetch(sent.id).status().code(), Code::kFailedPrecondition);
  EXPECT_EQ(backup::ReadManifest(posix_, source_.directory, sent.id)->quarantined, "bad");
}

}  // namespace
}  // namespace warden::offsite
