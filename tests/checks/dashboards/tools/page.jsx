// Draws the board at ?board=URL with Perses' own view of dashboards, from the Prometheus at
// ?prometheus=URL. All other parameters are those of Perses: start, end, refresh, var-cluster, …
import { CssBaseline, ThemeProvider, Typography } from '@mui/material';
import { ChartsProvider, SnackbarProvider, generateChartsTheme, getTheme } from '@perses-dev/components';
import { ViewDashboard } from '@perses-dev/dashboards';
import { PluginRegistry, ReactRouterProvider, dynamicImportPluginLoader } from '@perses-dev/plugin-system';
import * as prometheus from '@perses-dev/prometheus-plugin';
import * as statChart from '@perses-dev/stat-chart-plugin';
import * as statusHistoryChart from '@perses-dev/status-history-chart-plugin';
import * as table from '@perses-dev/table-plugin';
import * as timeSeriesChart from '@perses-dev/timeseries-chart-plugin';
import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { createRoot } from 'react-dom/client';
import { BrowserRouter } from 'react-router-dom';
import { QueryParamProvider } from 'use-query-params';
import { ReactRouter6Adapter } from 'use-query-params/adapters/react-router-6';

const parameters = new URLSearchParams(window.location.search);
const board = await (await fetch(parameters.get('board'))).json();

const datasource = {
  kind: 'GlobalDatasource',
  metadata: { name: 'prometheus' },
  spec: {
    default: true,
    plugin: {
      kind: 'PrometheusDatasource',
      spec: { directUrl: parameters.get('prometheus'), scrapeInterval: '5s' },
    },
  },
};
const datasources = {
  getDatasource: async () => undefined,
  getGlobalDatasource: async () => datasource,
  listDatasources: async () => [],
  listGlobalDatasources: async () => [datasource],
  buildProxyUrl: () => '',
};

const plugins = dynamicImportPluginLoader(
  [prometheus, statChart, statusHistoryChart, table, timeSeriesChart].map((plugin) => ({
    resource: plugin.getPluginModule(),
    importPlugin: async () => plugin,
  }))
);
const queries = new QueryClient({ defaultOptions: { queries: { retry: 0, refetchOnWindowFocus: false } } });
const theme = getTheme('dark');

createRoot(document.getElementById('root')).render(
  <BrowserRouter>
    <QueryParamProvider adapter={ReactRouter6Adapter}>
      <ReactRouterProvider>
        <ThemeProvider theme={theme}>
          <CssBaseline />
          <ChartsProvider chartsTheme={generateChartsTheme(theme, {})}>
            <SnackbarProvider>
              <QueryClientProvider client={queries}>
                <PluginRegistry pluginLoader={plugins}>
                  <ViewDashboard
                    dashboardResource={board}
                    datasourceApi={datasources}
                    dashboardTitleComponent={<Typography variant="h2">{board.spec.display.name}</Typography>}
                    isReadonly
                    isVariableEnabled
                    isDatasourceEnabled
                  />
                </PluginRegistry>
              </QueryClientProvider>
            </SnackbarProvider>
          </ChartsProvider>
        </ThemeProvider>
      </ReactRouterProvider>
    </QueryParamProvider>
  </BrowserRouter>
);
