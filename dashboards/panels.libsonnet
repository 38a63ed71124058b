// Grafana's panels, as far as these boards need them. A panel has a width of its own; the board lays
// panels out from left to right. https://grafana.com/docs/grafana/latest/visualizations/dashboards/
local text = import '../alerts/text.libsonnet';
local datasource = { type: 'prometheus', uid: '${datasource}' };

local color(name) = { mode: 'fixed', fixedColor: name };

{
  datasource:: datasource,

  // For values that are neither good nor bad: only judged values have a colour.
  neutral:: { mode: 'absolute', steps: [{ color: 'text', value: null }] },

  // Steps upwards from green: [value, color].
  thresholds(steps, base='green'):: {
    mode: 'absolute',
    steps: [{ color: base, value: null }] + [{ color: step[1], value: step[0] } for step in steps],
  },

  // Lines in a chart. They are always drawn, so none is red.
  limits(values):: self.thresholds([[value, 'orange'] for value in values]),

  // One query. `name` is the legend, with labels in {{}}.
  query(expr, name='', extra={}):: {
    datasource: datasource,
    expr: text.content(expr),
    legendFormat: if name == '' then '__auto' else name,
    editorMode: 'code',
    range: true,
  } + extra,

  // What it says now, as a table.
  now(expr, extra={}):: self.query(expr, '', { instant: true, range: false, format: 'table' } + extra),

  // The common part of all panels; ids and places come from the board.
  panel(type, title, description, targets, unit, width, height):: {
    type: type,
    title: title,
    description: text.line(description),
    datasource: datasource,
    targets: [
      targets[i] { refId: std.char(std.codepoint('A') + i) }
      for i in std.range(0, std.length(targets) - 1)
    ],
    fieldConfig: { defaults: { unit: unit }, overrides: [] },
    options: {},
    transparent: false,
    size:: { w: width, h: height },
  },

  // `empty` is the text that a panel without data shows; `softMax` keeps small values from filling the panel.
  lines(title, description, targets, unit='short', width=8, height=8, thresholds=null, max=null, min=0, stack=false, draw='line', empty=null, softMax=null, decimals=null, colors={})::
    local fixed = self.seriesColors(targets, colors);
    self.panel('timeseries', title, description, targets, unit, width, height) {
      fieldConfig+: {
        defaults+: {
          [if min != null then 'min']: min,
          [if max != null then 'max']: max,
          [if decimals != null then 'decimals']: decimals,
          [if empty != null then 'noValue']: empty,
          color: { mode: 'palette-classic' },
          [if thresholds != null then 'thresholds']: thresholds,
          custom: {
            drawStyle: draw,
            lineWidth: 1,
            fillOpacity: if stack || draw == 'bars' then 30 else 0,
            [if softMax != null then 'axisSoftMax']: softMax,
            showPoints: 'never',
            spanNulls: false,
            stacking: { mode: if stack then 'normal' else 'none', group: 'A' },
            thresholdsStyle: { mode: if thresholds == null then 'off' else 'line' },
          },
        },
        overrides: [
          {
            matcher: { id: 'byName', options: name },
            properties: [{ id: 'color', value: color(fixed[name]) }],
          }
          for name in std.objectFields(fixed)
        ],
      },
      options: {
        legend: $.legend,
        tooltip: { mode: 'multi', sort: 'desc' },
      },
    },

  // Bars for the number of events in the preceding five minutes. A step of five minutes would hide the latest ones.
  events(title, description, targets, width=8, height=8, colors={})::
    self.lines(title, description, targets, 'short', width, height, stack=true, draw='bars', decimals=0, colors=colors),

  // A row of bars, the longest first.
  ranking(title, description, targets, unit='short', width=8, height=8, thresholds=$.neutral, max=null, empty=null, decimals=null)::
    local instant = [target { instant: true, range: false } for target in targets];
    self.panel('bargauge', title, description, instant, unit, width, height) {
      fieldConfig+: {
        defaults+: {
          min: 0,
          [if max != null then 'max']: max,
          [if decimals != null then 'decimals']: decimals,
          [if empty != null then 'noValue']: empty,
          thresholds: thresholds,
          color: { mode: 'thresholds' },
        },
      },
      options: {
        displayMode: 'basic',
        orientation: 'horizontal',
        showUnfilled: true,
        valueMode: 'color',
        reduceOptions: { calcs: ['lastNotNull'], fields: '', values: false },
      },
    },

  // `empty` is the text of a tile without a value. It is grey then: the first threshold would make it
  // green. With `text: 'name'` the tile shows the legend.
  stat(title, description, targets, unit='short', width=3, height=4, thresholds=$.neutral, mappings=[], decimals=null, color=null, empty='no data', text='auto')::
    // Instant: over the time range, the last value would stay there for hours after its series ended.
    local instant = [target { instant: true, range: false } for target in targets];
    self.panel('stat', title, description, instant, unit, width, height) {
      fieldConfig+: {
        defaults+: {
          thresholds: thresholds,
          mappings: mappings + [{
            type: 'special',
            options: { match: 'null', result: { text: empty, color: '#8e8e8e', index: 9 } },
          }],
          [if decimals != null then 'decimals']: decimals,
          color: { mode: 'thresholds' },
        },
      },
      options: {
        colorMode: if color != null then color else if thresholds == $.neutral then 'value' else 'background',
        graphMode: 'none',
        justifyMode: 'auto',
        textMode: text,
        reduceOptions: { calcs: ['lastNotNull'], fields: '', values: false },
      },
    },

  // States over time; each value has a text and a color: [value, text, color].
  timeline(title, description, targets, states=[], width=24, height=7, thresholds=null, empty=null)::
    self.panel('state-timeline', title, description, targets, 'short', width, height) {
      fieldConfig+: {
        defaults+: {
          mappings: $.mappings(states),
          color: { mode: if thresholds == null then 'palette-classic' else 'thresholds' },
          [if thresholds != null then 'thresholds']: thresholds,
          [if empty != null then 'noValue']: empty,
          custom: { fillOpacity: 70, lineWidth: 0 },
        },
      },
      options: {
        mergeValues: true,
        showValue: 'auto',
        rowHeight: 0.85,
        legend: $.legend { showLegend: false },
        tooltip: { mode: 'single', sort: 'none' },
      },
    },

  // Perses refuses a legend without `calcs`.
  legend:: { displayMode: 'list', placement: 'bottom', showLegend: true, calcs: [] },

  mappings(states):: if states == [] then [] else [{
    type: 'value',
    options: {
      [std.toString(state[0])]: { text: state[1], color: state[2], index: 0 }
      for state in states
    },
  }],

  // A table of instant queries, joined on all their labels. `columns` are in order: { field, name, unit,
  // thresholds, mappings, links, width }. The user's target labels follow as further columns. The rows
  // with the largest value in the column `first` are at the top.
  table(title, description, targets, key, columns, width=24, height=9, first=null)::
    local named = self.panel('table', title, description, targets, 'short', width, height);
    local shown = [column.field for column in columns];
    local operatorLabels = ['container', 'endpoint', 'service'];
    local hidden = ['Time', key, 'etcd_cluster'] + operatorLabels + ['Value #' + target.refId for target in named.targets];
    // Grafana would give an empty cell the color of the lowest threshold.
    local missing = { type: 'special', options: { match: 'null', result: { color: 'transparent', index: 9 } } };
    named {
      options: {
        showHeader: true,
        cellHeight: 'sm',
        footer: { show: false },
        [if first != null then 'sortBy']: [{ displayName: first, desc: true }],
      },
      transformations: [
        { id: 'merge', options: {} },
        {
          id: 'organize',
          options: {
            excludeByName: { [field]: true for field in hidden if !std.member(shown, field) },
            indexByName: { [columns[i].field]: i for i in std.range(0, std.length(columns) - 1) },
            renameByName: { [column.field]: column.name for column in columns },
          },
        },
      ],
      fieldConfig+: {
        overrides: [
          {
            matcher: { id: 'byName', options: column.name },
            properties:
              [{ id: 'unit', value: std.get(column, 'unit', 'short') }]
              + (if std.objectHas(column, 'decimals') then [{ id: 'decimals', value: column.decimals }] else [])
              + (if std.objectHas(column, 'thresholds') then [
                   { id: 'thresholds', value: column.thresholds },
                   { id: 'custom.cellOptions', value: { type: 'color-background', mode: 'basic' } },
                 ] else [])
              + (if std.objectHas(column, 'thresholds') || std.objectHas(column, 'mappings') then [
                   { id: 'mappings', value: $.mappings(std.get(column, 'mappings', [])) + [missing] },
                 ] else [])
              + (if std.objectHas(column, 'width') then [{ id: 'custom.width', value: column.width }] else [])
              + (if std.objectHas(column, 'links') then [{ id: 'links', value: column.links }] else []),
          }
          for column in columns
        ],
      },
    },

  // Each alert has a link to its runbook, from its annotations.
  alerts(title, description, filter, width=12, height=8, runbooks='')::
    {
      type: 'alertlist',
      title: title,
      description: description,
      datasource: datasource,
      options: {
        alertInstanceLabelFilter: filter,
        groupMode: 'default',
        maxItems: 50,
        sortOrder: 3,
        viewMode: 'list',
        stateFilter: { firing: true, pending: true, noData: false, normal: false, 'error': true },
      },
      size:: { w: width, h: height },
    },

  // A heading; with `collapsed` its panels are loaded only when it is opened.
  row(title, panels, collapsed=false, extra={}):: { title: title, panels: panels, collapsed: collapsed, extra: extra },
}
