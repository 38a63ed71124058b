// What other programs say loses its secrets, and nothing that helps to find the cause.
#include "exporter/base/redact.h"

#include <gtest/gtest.h>

#include <string>

namespace warden {
namespace {

struct Redaction {
  std::string text;
  std::string redacted;
};

TEST(Redact, CutsAUrlBehindItsHost) {
  const Redaction cases[] = {
      {"Get \"https://store.blob.core.windows.net/c?sv=2021&sig=a%2Bb%3D\": dial tcp: timeout",
       "Get \"https://store.blob.core.windows.net/...\": dial tcp: timeout"},
      {"https://s3.example:9000/b/k?X-Amz-Signature=abc", "https://s3.example:9000/..."},
      {"see https://s3.example/b, then (https://s3.example/c).",
       "see https://s3.example/..., then (https://s3.example/...)."},
      {"https://s3.example?sig=abc", "https://s3.example/..."},
      {"https://s3.example#sig=abc", "https://s3.example/..."},
      {"HTTPS://s3.example/a", "HTTPS://s3.example/..."},
      {"http://[::1]:2379/health: refused", "http://[::1]:2379/...: refused"},
      // Within JSON, XML, quotes of a shell, and another URL.
      {R"({"url":"https:\/\/s3.example\/a?b=c\u0026sig=abc","code":403})",
       R"({"url":"https://s3.example/...","code":403})"},
      {"<Url>https://s3.example/a?sig=abc</Url>", "<Url>https://s3.example/...>"},
      {"open 'https://s3.example/it's?sig=abc': refused", "open 'https://s3.example/...': refused"},
      {"redirect=https%3A%2F%2Fs3.example%2Fa%3Fsig%3Dabc", "redirect=https://s3.example/..."},
      {"https://a.example/?to=https://b.example/&sig=abc", "https://a.example/..."},
      {"https://a.example/x?a=1,sig=abc&to=http://b/", "https://a.example/..."},
      // A path that stands by itself has no host, and the same signature.
      {"GET /container?comp=list&sig=abc HTTP/1.1", "GET /container?... HTTP/1.1"},
      {"/container?sig=abc&to=https://s3.example/", "/container?..."},
  };
  for (const Redaction& each : cases) EXPECT_EQ(Redact(each.text), each.redacted);
}

TEST(Redact, TakesOutUsersAndPasswords) {
  const Redaction cases[] = {
      {"sftp://backup:secret@files.example:22/etcd", "sftp://files.example:22/..."},
      {"https://token@files.example", "https://files.example"},
      {"https://user:p@ss@files.example/", "https://files.example/"},
      // Not well formed, so that nobody knows where the host is.
      {"https://user:pa/ss@files.example/", "https://..."},
      {"https://user:12/34@files.example/", "https://..."},
      {"https://user:pa?ss@files.example/", "https://..."},
  };
  for (const Redaction& each : cases) EXPECT_EQ(Redact(each.text), each.redacted);
}

TEST(Redact, LeavesTheRest) {
  for (const std::string text :
       {"", "open /var/lib/a: no such file or directory", "is it there? a=b", "what?",
        "http://127.0.0.1:2379: connection refused", "https://s3.example/", "://", "a://",
        "a=http://10.0.0.1:2380,b=http://10.0.0.2:2380", "dial tcp [::1]:443: refused",
        "last\nline\t\"quoted\" 'and' <so> `on`"}) {
    EXPECT_EQ(Redact(text), text);
  }
}

TEST(Redact, ChangesNothingTheSecondTime) {
  for (const std::string text :
       {"\"https://s3.example/a?sig=abc\": refused", "https://user:pa/ss@s3.example/.",
        "GET /a?sig=abc HTTP/1.1", "(https://s3.example/a)."}) {
    const std::string once = Redact(text);
    EXPECT_EQ(Redact(once), once);
  }
}

TEST(WholeWordsAtEnd, LeavesNoRestOfAWord) {
  EXPECT_EQ(WholeWordsAtEnd("all of it", 9), "all of it");
  EXPECT_EQ(WholeWordsAtEnd("https://s3.example/?sig=abcdef refused", 12), " refused");
  EXPECT_EQ(WholeWordsAtEnd("https://s3.example/?sig=abcdef", 12), "");
}

}  // namespace
}  // namespace warden
