// The boards, by the names of their files.
local fallbacks = import 'fallbacks.libsonnet';
local boards = {
  fleet: import 'fleet.libsonnet',
  cluster: import 'cluster.libsonnet',
  backups: import 'backups.libsonnet',
  exporter: import 'exporter.libsonnet',
};
local files(config, board, panels) = {
  local sites = (import 'sites.libsonnet')(config),
  ['etcd-warden-%s.json' % name]: boards[name](config, sites.board(board), sites.panels(panels) + fallbacks)
  for name in std.objectFields(boards)
};

(import 'config.libsonnet') + {
  grafanaDashboards+:: files($._config, import 'board.libsonnet', import 'panels.libsonnet'),
  persesDashboards+:: files($._config, import 'perses/board.libsonnet', import 'perses/panels.libsonnet'),
}
