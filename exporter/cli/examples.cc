#include "exporter/cli/examples.h"

#include <fmt/core.h>

#include <string_view>

#include "exporter/base/text.h"

namespace warden::cli {
namespace {

// A line belongs to the command that it runs. Previews come before the commands that change data.
// Commands that read the installed configuration or its certificates need sudo.
constexpr std::string_view kExamples = R"(
sudo etcd-warden init --destination /mnt/backups
sudo etcd-warden init --destination s3://bucket/prod --encrypt
etcd-warden prepare-chart prod --destination s3://bucket/prod --control-plane-files
etcd-warden serve --config.file etcd-warden.yaml
etcd-warden serve --endpoints http://127.0.0.1:2379
sudo etcd-warden doctor
sudo etcd-warden doctor --bundle support.tar.gz
etcd-warden check-config etcd-warden.yaml
sudo etcd-warden check-config --print
sudo etcd-warden rules --overrides overrides.yaml --directory /etc/prometheus
sudo etcd-warden status
sudo etcd-warden status --verbose
etcd-warden status --endpoints https://10.0.0.11:2379 --cacert ca.crt --cert c.crt --key c.key
etcd-warden status statefulset/etcd -n apisix
etcd-warden ping
sudo etcd-warden backup list
etcd-warden backup list --destination s3://bucket/prod --key-file recovery.key
sudo etcd-warden backup take
sudo etcd-warden backup take --reason "before the upgrade" --pin 30d
sudo etcd-warden backup show latest
sudo etcd-warden backup verify
sudo etcd-warden backup ranges
sudo etcd-warden backup pin 24ce8a4a --for 30d --reason "before the upgrade"
sudo etcd-warden backup unpin 24ce8a4a
sudo etcd-warden backup release 24ce8a4a --reason "the drill host had bad RAM"
sudo etcd-warden backup prune --dry-run --explain
sudo etcd-warden backup delete 24ce8a4a --dry-run
sudo etcd-warden backup delete 24ce8a4a --destination offsite
sudo etcd-warden backup copy
sudo etcd-warden backup fetch 24ce8a4a --destination offsite --key-file recovery.key
sudo etcd-warden backup rebuild --destination offsite
sudo etcd-warden backup assemble --at-time 2026-11-23T10:15:00Z
sudo etcd-warden backup adopt plan.json
etcd-warden files list --destination s3://bucket/prod --key-file recovery.key
sudo etcd-warden files seal --dry-run
sudo etcd-warden files extract 24ce8a4a --key-file recovery.key --output restored
sudo etcd-warden files extract --destination s3://bucket/prod --key-file recovery.key --output /
sudo etcd-warden drill
sudo etcd-warden drill --destination offsite --key-file recovery.key
sudo etcd-warden drill --history
sudo etcd-warden recover --dry-run
sudo etcd-warden recover
sudo etcd-warden recover --from 24ce8a4a
sudo etcd-warden recover --at-time "10m ago"
sudo etcd-warden recover --destination s3://bucket/prod --key-file recovery.key
sudo etcd-warden recover --undo
etcd-warden recover statefulset/etcd -n apisix
sudo etcd-warden keys history --deleted --since 2h
sudo etcd-warden keys history --prefix /app/ --since 1h
sudo etcd-warden keys history deployment/web -n shop
sudo etcd-warden keys show /app/config --before-change
sudo etcd-warden keys show deployment/web -n shop --at-time "10m ago"
sudo etcd-warden keys export --incident 48211-9f3e --with-secrets --output shop.yaml
sudo etcd-warden keys diff deployment/web -n shop --since 1h
sudo etcd-warden keys top --since 1h --by namespace
sudo etcd-warden keys top --space
sudo etcd-warden keys restore /app/config
sudo etcd-warden keys restore --incident 48211-9f3e
sudo etcd-warden keys restore --incident 48211-9f3e --apply
sudo etcd-warden keys restore /app/config --at-time "10m ago" --changed
sudo etcd-warden keys restore --before-deletion --namespace shop
sudo etcd-warden keys restore --from latest --prefix /registry/secrets/shop/
sudo etcd-warden keys undo keys-restore-20261123T101500042Z-3fa9c1d2.json
sudo etcd-warden restore plan latest --output plan.json
etcd-warden restore plan backup.db --output plan.json
sudo etcd-warden restore run --plan plan.json --member etcd-1 --snapshot backup.db
sudo etcd-warden restore check --plan plan.json
sudo etcd-warden restore undo --data-dir /var/lib/etcd
sudo etcd-warden member replace etcd-2 --dry-run
sudo etcd-warden member replace etcd-2 --remote
etcd-warden member replace etcd-1 statefulset/etcd -n apisix
sudo etcd-warden member remove etcd-3 --dry-run
sudo etcd-warden member add etcd-4 --peer-urls https://10.0.0.14:2380
sudo etcd-warden member promote etcd-4
sudo etcd-warden member update etcd-3 --peer-urls https://10.0.1.13:2380
sudo etcd-warden member list -w table
sudo etcd-warden maintenance start --for 30m
sudo etcd-warden maintenance start etcd-2 --dry-run
sudo etcd-warden maintenance end --wait
sudo etcd-warden move-leader etcd-2
sudo etcd-warden defragment --dry-run
sudo etcd-warden defragment --compact-after 5m
sudo etcd-warden snapshot save backup.db
sudo etcd-warden snapshot save - | zstd >backup.db.zst
etcd-warden snapshot status backup.db
etcd-warden snapshot restore backup.db --data-dir /var/lib/etcd-restored
etcd-warden snapshot salvage /var/lib/etcd salvaged.db
etcd-warden snapshot salvage /var/lib/etcd salvaged.db --base backup.db
etcd-warden snapshot verify backup.db
etcd-warden snapshot keys backup.db --prefix /registry/secrets/
etcd-warden snapshot get backup.db /app/config
etcd-warden snapshot diff old.db new.db --keys
sudo etcd-warden endpoint status --cluster -w table
sudo etcd-warden endpoint health --cluster
sudo etcd-warden endpoint hashkv --cluster
sudo etcd-warden alarm list
sudo etcd-warden defrag --cluster
etcd-warden help quorum loss
etcd-warden help 'etcdserver: mvcc: database space exceeded'
etcd-warden help EtcdQuotaHigh
etcd-warden help --all
source <(etcd-warden completion bash)
source <(etcd-warden completion zsh)
etcd-warden completion fish | source
etcd-warden version
)";

}  // namespace

std::string FullCommandName(const CLI::App& command) {
  if (command.get_parent() == nullptr) return command.get_name();
  return fmt::format("{} {}", FullCommandName(*command.get_parent()), command.get_name());
}

std::string ExamplesOf(const CLI::App& command) {
  if (!command.get_subcommands([](const CLI::App* /*each*/) { return true; }).empty()) return "";
  const std::string name = FullCommandName(command);
  const std::string with_arguments = name + " ";
  std::string examples;
  for (const std::string_view line : Split(kExamples, '\n')) {
    if (line.ends_with(name) || line.find(with_arguments) != std::string_view::npos) {
      examples += fmt::format("  {}\n", line);
    }
  }
  return examples;
}

}  // namespace warden::cli
