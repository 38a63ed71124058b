// Tests services that start etcd, in the form in which packages ship them.
#include "exporter/machine/service_unit.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "exporter/machine/etcd_settings.h"
#include "tests/unit/support/memory_files.h"

namespace warden::machine {
namespace {

using Words = std::vector<std::string>;

ServiceUnit ParseUnit(const Words& texts, EditedTexts files = {}) {
  std::vector<Files::Path> paths;
  for (const std::string& text : texts) {
    paths.emplace_back("/unit/" + std::to_string(paths.size()));
    files[paths.back()] = text;
  }
  testing::MemoryFiles disk;
  return ReadServiceUnit(SettingsFiles(disk, files), paths,
                         MakeSpecifiers("etcd.service", "db-1.example.org", ""), nullptr);
}

TEST(ServiceUnit, IsReadAsDebianWritesIt) {
  const std::string text = R"([Unit]
Description=etcd - highly-available key value store
User=nobody

[Service]
Environment=DAEMON_ARGS=
Environment=ETCD_NAME=%H
Environment=ETCD_DATA_DIR=/var/lib/etcd/default
EnvironmentFile=-/etc/default/%p
Type=notify
User=etcd
#ExecStart=/bin/sh -c "GOMAXPROCS=$(nproc) /usr/bin/etcd $DAEMON_ARGS"
ExecStart=/usr/bin/etcd $DAEMON_ARGS
)";
  ServiceUnit unit = ParseUnit({text});
  EXPECT_EQ(unit.user, "etcd");
  EXPECT_EQ(unit.launch.command, Words{"/usr/bin/etcd"});
  EXPECT_EQ(unit.launch.environment["ETCD_NAME"], "db-1.example.org");
  EXPECT_EQ(unit.launch.environment["ETCD_DATA_DIR"], "/var/lib/etcd/default");
  unit = ParseUnit({text}, {{"/etc/default/etcd",
                             "# ETCD_NAME=x\nETCD_DATA_DIR=\"/srv/etcd\"\r\n"
                             "DAEMON_ARGS=\"--name a --wal-dir /wal\"\n"}});
  EXPECT_EQ(unit.launch.environment["ETCD_DATA_DIR"], "/srv/etcd") << "the file counts more";
  EXPECT_EQ(unit.launch.command, (Words{"/usr/bin/etcd", "--name", "a", "--wal-dir", "/wal"}));
}

TEST(ServiceUnit, IsReadAsRedHatWritesIt) {
  const std::string text = R"([Service]
WorkingDirectory=/var/lib/etcd/
EnvironmentFile=-/etc/etcd/etcd.conf
User=etcd
# set GOMAXPROCS to number of processors
ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd --name=\"${ETCD_NAME}\" \
  --data-dir=\"${ETCD_DATA_DIR}\""
)";
  const ServiceUnit unit =
      ParseUnit({text}, {{"/etc/etcd/etcd.conf",
                          "ETCD_DATA_DIR=\"/var/lib/etcd/default.etcd\"\nETCD_NAME='default'\n"}});
  EXPECT_EQ(unit.launch.directory, "/var/lib/etcd/");
  EXPECT_EQ(Unwrap(unit.launch)->command,
            (Words{"/usr/bin/etcd", "--name=default", "--data-dir=/var/lib/etcd/default.etcd"}));
}

TEST(ServiceUnit, IsChangedByItsDropIns) {
  const std::string text =
      "[Service]\nUser=etcd\nEnvironment=A=1 \"B=two words\"\nExecStart=/usr/bin/etcd\n";
  ServiceUnit unit =
      ParseUnit({text, "[Service]\nExecStart=\nExecStart=-/opt/etcd --name=${A} x$A\n",
                 "[Service]\nUser=\nGroup=adm\n"});
  EXPECT_EQ(unit.user, "");
  EXPECT_EQ(unit.group, "adm");
  EXPECT_EQ(unit.launch.command, (Words{"/opt/etcd", "--name=1", "x$A"}));
  EXPECT_EQ(unit.launch.environment["B"], "two words");
  unit = ParseUnit({text, "[Service]\nEnvironment=\nEnvironment=C=%%%p\n"});
  EXPECT_EQ(unit.launch.environment,
            (std::map<std::string, std::string, std::less<>>{{"C", "%etcd"}}));
}

TEST(ServiceUnit, WordsArePartedAsAShellPartsThem) {
  const std::pair<std::string, Words> cases[] = {
      {"", {}},
      {"  a\tb  ", {"a", "b"}},
      {R"(a"b c"d '' "\"e\"" 'f\g')", {"ab cd", "", "\"e\"", "f\\g"}},
      {R"(a\ b \)", {"a b", "\\"}},
      {"\"never ended", {"never ended"}},
  };
  for (const auto& [text, words] : cases) EXPECT_EQ(SplitWords(text), words) << text;
}

TEST(EtcdSettings, AreFoundWhereEtcdReadsThem) {
  EtcdSettings settings{.flags = ReadFlags({"--name=a", "-data-dir", "/flag", "--force"}),
                        .environment = {{"ETCD_DATA_DIR", "/variable"}, {"ETCD_WAL_DIR", "/wal"}}};
  EXPECT_EQ(*settings.Find("name"), "a");
  EXPECT_EQ(*settings.Find("data-dir"), "/flag");
  EXPECT_EQ(*settings.Find("wal-dir"), "/wal");
  EXPECT_EQ(*settings.Find("force"), "true");
  EXPECT_EQ(settings.Find("none"), nullptr);
  const auto file = ParseEtcdFile(
      "# This is the configuration file for the etcd server.\nname: 'b'\ndata-dir: /file\n"
      "client-transport-security:\n  cert-file: x\nlog-outputs: [stderr]\n",
      "/etc/etcd/etcd.conf.yml");
  ASSERT_TRUE(file.ok()) << file.status().message();
  settings.file = *file;
  EXPECT_EQ(*settings.Find("name"), "b");
  EXPECT_EQ(*settings.Find("data-dir"), "/file");
  EXPECT_EQ(settings.Find("wal-dir"), nullptr) << "beside a file nothing else counts";
  EXPECT_FALSE(ParseEtcdFile("name: [", "x").ok());
}

}  // namespace
}  // namespace warden::machine
