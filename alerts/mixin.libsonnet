// The monitoring mixin (https://monitoring.mixins.dev): prometheusAlerts, prometheusRules,
// grafanaDashboards and _config.
(import 'config.libsonnet')
+ (import 'alerts.libsonnet')
+ (import '../dashboards/dashboards.libsonnet')
