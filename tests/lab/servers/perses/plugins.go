// Package plugins keeps the plugin for Prometheus in go.mod: `build` takes its schemas from there.
package plugins

import _ "github.com/perses/plugins/prometheus/sdk/go/query"
