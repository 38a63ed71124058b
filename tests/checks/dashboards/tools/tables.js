// Builds a table with the libraries of Grafana or Perses. Reads {panel, results} from stdin,
// where `results` has Prometheus' samples for each query, and prints the rows of the table.
import './browser-globals.js';
import { readFileSync } from 'node:fs';
import * as grafana from '@grafana/data';
import { transformData } from '@perses-dev/core';
import { lastValueFrom } from 'rxjs';

grafana.standardTransformersRegistry.setInit(() =>
  [...new Set(Object.values(grafana.standardTransformers))].map((each) => ({ id: each.id, transformation: each })),
);
const fieldConfigRegistry = new grafana.FieldConfigOptionsRegistry(() =>
  ['unit', 'decimals', 'thresholds', 'mappings'].map((id) => ({
    id,
    path: id,
    process: (value) => value,
    shouldApply: () => true,
  })),
);

// Imitates the table format of the Prometheus data source, which is not part of @grafana/data.
function toFrame(samples, refId) {
  const labels = [...new Set(samples.flatMap((sample) => Object.keys(sample.metric)))];
  const field = (name, type, read) => ({ name, type, values: samples.map(read) });
  return grafana.toDataFrame({
    refId,
    fields: [
      field('Time', 'time', (sample) => sample.value[0] * 1000),
      ...labels.map((name) => field(name, 'string', (sample) => sample.metric[name] ?? '')),
      field(`Value #${refId}`, 'number', (sample) => Number(sample.value[1])),
    ],
  });
}

async function grafanaRows({ panel, results }) {
  const frames = results.map((samples, i) => toFrame(samples, panel.targets[i].refId));
  const data = await lastValueFrom(grafana.transformDataFrame(panel.transformations, frames));
  if (data.length !== 1) throw new Error(`${panel.title}: ${data.length} tables instead of one`);
  const theme = grafana.createTheme();
  const [table] = grafana.applyFieldOverrides({
    data,
    fieldConfig: panel.fieldConfig,
    fieldConfigRegistry,
    theme,
    replaceVariables: (text) => text,
  });
  const cell = (field, row) => {
    const shown = field.display(field.values[row]);
    const color = ['red', 'orange', 'green', 'blue'].find((name) => theme.visualization.getColorByName(name) === shown.color);
    return [grafana.getFieldDisplayName(field, table), grafana.formattedValueToString(shown) + (color ? ` (${color})` : '')];
  };
  return Array.from({ length: table.length }, (_, row) => Object.fromEntries(table.fields.map((field) => cell(field, row))));
}

// The table plugin appends the number of the query to each column name.
function persesRows({ panel, results }) {
  const rows = results.flatMap((samples, i) =>
    samples.map(({ metric, value }) =>
      Object.fromEntries(Object.entries({ ...metric, value: Number(value[1]) }).map(([name, each]) => [`${name} #${i + 1}`, each])),
    ),
  );
  const { transforms, columnSettings } = panel.plugin.spec;
  const header = (name) => columnSettings.find((column) => column.name === name)?.header ?? name;
  return transformData(rows, transforms).map((row) => Object.fromEntries(Object.entries(row).map(([name, value]) => [header(name), value])));
}

const input = JSON.parse(readFileSync(0, 'utf8'));
Promise.resolve(input.panel.plugin ? persesRows(input) : grafanaRows(input)).then((rows) => console.log(JSON.stringify(rows)));
