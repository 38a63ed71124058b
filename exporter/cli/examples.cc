#include "exporter/cli/examples.h"

#include <fmt/core.h>

#include <string_view>

#include "exporter/base/text.h"

namespace warden::cli {
namespace {

// A line belongs to the command that it runs. Previews come before the commands that change data.
constexpr std::string_view kExamples = R"(
sudo etcd-warden init --destination /mnt/backups
sudo etcd-warden init --destination s3://bucket/prod --encrypt
etcd-warden prepare-chart prod --destination s3://bucket/prod --control-plane-files
etcd-warden serve --config.file etcd-warden.yaml
etcd-warden serve --endpoints http://127.0.0.1:2379
sudo etcd-warden doctor
sudo etcd-warden doctor --bundle support.tar.gz
etcd-warden check-config etcd-warden.yaml
sudo etcd-warden rules --overrides overrides.yaml --directory /etc/prometheus
sudo etcd-warden status
etcd-warden status --endpoints https://10.0.0.11:2379 --cacert ca.crt --cert c.crt --key c.key
etcd-warden status statefulset/etcd -n apisix
etcd-warden ping
etcd-warden backup list
etcd-warden backup list --destination s3://bucket/prod --key-file recovery.key
etcd-warden backup take
etcd-warden backup take --class before-upgrade --hold 30d
etcd-warden backup show latest
etcd-warden backup verify
etcd-warden backup ranges
etcd-warden backup pin 24ce8a4a --reason "before the upgrade"
etcd-warden backup unpin 24ce8a4a
etcd-warden backup release 24ce8a4a --reason "the drill host had bad RAM"
etcd-warden backup prune --dry-run --explain
etcd-warden backup delete 24ce8a4a --dry-run
etcd-warden backup delete 24ce8a4a --destination offsite
etcd-warden backup copy
etcd-warden backup fetch 24ce8a4a --destination offsite
etcd-warden backup rebuild --destination offsite
etcd-warden backup assemble --at-time 2026-11-23T10:15:00Z
etcd-warden backup adopt plan.json
etcd-warden files list --destination s3://bucket/prod --key-file recovery.key
sudo etcd-warden files seal --dry-run
sudo etcd-warden files extract 24ce8a4a --identity recovery.key --output restored
sudo etcd-warden files extract --destination s3://bucket/prod --key-file recovery.key --output /
etcd-warden drill
etcd-warden drill --destination offsite
etcd-warden drill --history
sudo etcd-warden recover --dry-run
sudo etcd-warden recover
sudo etcd-warden recover --at-time "10m ago"
sudo etcd-warden recover --destination s3://bucket/prod --key-file recovery.key
etcd-warden recover statefulset/etcd -n apisix
etcd-warden keys history --deleted --since 2h
etcd-warden keys history deployment/web -n shop
etcd-warden keys show deployment/web -n shop --at-time "10m ago"
etcd-warden keys export --incident 48211-9f3e --with-secrets --file shop.yaml
etcd-warden keys diff deployment/web -n shop --since 1h
etcd-warden keys top --since 1h --by namespace
etcd-warden keys top --space
etcd-warden keys restore --incident 48211-9f3e
etcd-warden keys restore --incident 48211-9f3e --apply
etcd-warden keys restore --before-deletion --namespace shop
etcd-warden keys restore --from latest --prefix /registry/secrets/shop/
etcd-warden keys undo keys-restore-20261123T101500042Z-3fa9c1d2.json
etcd-warden restore plan latest -o plan.json
etcd-warden restore plan backup.db -o plan.json
sudo etcd-warden restore run --plan plan.json --member etcd-1 --snapshot backup.db
etcd-warden restore check --plan plan.json
sudo etcd-warden restore undo --data-dir /var/lib/etcd
sudo etcd-warden member replace etcd-2 --dry-run
sudo etcd-warden member replace etcd-2 --remote
etcd-warden member replace etcd-1 statefulset/etcd -n apisix
etcd-warden member remove etcd-3 --dry-run
etcd-warden member add etcd-4 --peer-urls https://10.0.0.14:2380
etcd-warden member promote etcd-4
etcd-warden member update etcd-3 --peer-urls https://10.0.1.13:2380
etcd-warden member list -w table
sudo etcd-warden maintenance start --for 30m
etcd-warden maintenance start etcd-2 --dry-run
sudo etcd-warden maintenance end --wait
etcd-warden move-leader etcd-2
etcd-warden defragment --dry-run
etcd-warden defragment --compact-after 5m
etcd-warden snapshot save backup.db
etcd-warden snapshot save - | zstd >backup.db.zst
etcd-warden snapshot status backup.db
etcd-warden snapshot restore backup.db --data-dir /var/lib/etcd-restored
etcd-warden snapshot salvage /var/lib/etcd salvaged.db
etcd-warden snapshot salvage /var/lib/etcd salvaged.db --base backup.db
etcd-warden snapshot verify backup.db
etcd-warden snapshot keys backup.db --prefix /registry/secrets/
etcd-warden snapshot get backup.db /app/config
etcd-warden snapshot diff old.db new.db --keys
etcd-warden endpoint status --cluster -w table
etcd-warden endpoint health --cluster
etcd-warden endpoint hashkv --cluster
etcd-warden alarm list
etcd-warden defrag --cluster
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
