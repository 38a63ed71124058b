// What a board's JSON may be, for the newest and the oldest Grafana that the boards are for, and for Perses.
import type { DashboardResource, DashboardSpec, Link, PanelSpec } from '@perses-dev/core';
import type { PrometheusTimeSeriesQuerySpec } from '@perses-dev/prometheus-plugin/lib/plugins/prometheus-time-series-query/time-series-query-model';
import type { StatChartOptions } from '@perses-dev/stat-chart-plugin/lib/stat-chart-model';
import type { StatusHistoryChartOptions } from '@perses-dev/status-history-chart-plugin/lib/status-history-model';
import type { CellSettings, ColumnSettings, TableOptions } from '@perses-dev/table-plugin/lib/table-model';
import type { TimeSeriesChartOptions } from '@perses-dev/timeseries-chart-plugin/lib/time-series-chart-model';
import type { Dashboard as Dashboard9 } from 'grafana-schema-9';
import type { Dashboard as Dashboard13 } from 'grafana-schema-13';

// JSON has the values of enumerations. Grafana fills in whatever has a default, and null where nothing is.
type Json<T> =
  | null
  | (T extends string
      ? `${T}`
      : T extends (infer Item)[]
        ? Json<Item>[]
        : T extends object
          ? { [Key in keyof T]?: Json<T[Key]> }
          : T);

export type Grafana9 = Json<Dashboard9>;
export type Grafana13 = Json<Dashboard13>;

// Perses 0.53 has more than the types of 0.52 know: links of boards and of cells, colours of a column's
// cells, and tiles that are filled with their colour.
type Plugin<Kind, Spec> = { kind: Kind; spec: Spec };
// The server refuses a range that has an upper end only, which the types allow.
type Cell = CellSettings & {
  condition: { kind: 'Value' } | { kind: 'Range'; spec: { min: number } };
};
type Column = ColumnSettings & {
  cellSettings?: Cell[];
  dataLink?: { url: string; title?: string; openNewTab: boolean };
};
type Panel =
  | Plugin<'StatChart', StatChartOptions & { colorMode?: 'value' | 'background_solid' | 'none' }>
  | Plugin<'StatusHistoryChart', StatusHistoryChartOptions>
  | Plugin<'Table', Omit<TableOptions, 'columnSettings'> & { columnSettings?: Column[] }>
  | Plugin<'TimeSeriesChart', TimeSeriesChartOptions>;
type Query = Plugin<
  'TimeSeriesQuery',
  { plugin: Plugin<'PrometheusTimeSeriesQuery', PrometheusTimeSeriesQuerySpec> }
>;

export type Perses = Omit<DashboardResource, 'metadata' | 'spec'> & {
  metadata: { name: string };
  spec: Omit<DashboardSpec, 'panels'> & {
    links?: Link[];
    panels: Record<
      string,
      { kind: 'Panel'; spec: Omit<PanelSpec, 'plugin' | 'queries'> & { plugin: Panel; queries: Query[] } }
    >;
  };
};
