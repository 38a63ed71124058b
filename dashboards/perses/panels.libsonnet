// Perses' panels, with the functions that ../panels.libsonnet has for Grafana. What a panel is told in
// Grafana's words is translated here. https://perses.dev/plugins/docs/
local text = import '../../alerts/text.libsonnet';
local q = import '../queries.libsonnet';

// They can be read on a light and on a dark background.
local colors = {
  green: '#56a64b',
  orange: '#ff780a',
  red: '#e02f44',
  blue: '#3274d9',
  purple: '#a352cc',
  gray: '#8e8e8e',
  // What needs no attention; Perses knows neither.
  text: '#8e8e8e',
  transparent: '#8e8e8e',
};

local units = {
  short: 'decimal',
  none: 'decimal',
  string: 'decimal',
  percentunit: 'percent-decimal',
  bytes: 'bytes',
  s: 'seconds',
  ops: 'ops/sec',
  reqps: 'requests/sec',
  Bps: 'bytes/sec',
};
local format(unit, decimals=null) = {
  unit: units[unit],
  [if decimals != null then 'decimalPlaces']: decimals,
  [if unit == 'none' then 'shortValues']: false,
};

// Grafana's first step has no value: it is the colour below all others.
local steps(thresholds) = [step for step in thresholds.steps if step.value != null];
local base(thresholds) = thresholds.steps[0].color;
local translated(thresholds) = {
  defaultColor: colors[base(thresholds)],
  steps: [{ value: step.value, color: colors[step.color] } for step in steps(thresholds)],
};

// A panel that tells the present state asks for the whole time range all the same, and would show a
// series that ended an hour ago. So the expression is evaluated at the end of the range only.
local atEnd(expr) = 'last_over_time((%s)[1s:1s] @ end())' % expr;

{
  neutral:: { steps: [{ color: 'text', value: null }] },
  thresholds(steps, base='green'):: {
    steps: [{ color: base, value: null }] + [{ color: step[1], value: step[0] } for step in steps],
  },
  limits(values):: self.thresholds([[value, 'orange'] for value in values]),
  mappings(states):: states,

  query(expr, name=''):: { expr: text.content(expr), name: name },
  now(expr):: self.query(expr),

  // The common part of all panels; their places come from the board. `empty` is why there may be no
  // data, which only the description can tell.
  panel(kind, title, description, targets, spec, width, height, empty=null):: {
    kind: 'Panel',
    spec: {
      display: {
        name: title,
        description: text.line(description) + (if empty == null then '' else ' No data: %s.' % empty),
      },
      plugin: { kind: kind, spec: spec },
      queries: [
        {
          kind: 'TimeSeriesQuery',
          spec: {
            plugin: {
              kind: 'PrometheusTimeSeriesQuery',
              spec: {
                query: target.expr,
                [if target.name != '' then 'seriesNameFormat']: target.name,
              },
            },
          },
        }
        for target in targets
      ],
    },
    size:: { w: width, h: height },
  },

  lines(title, description, targets, unit='short', width=8, height=8, thresholds=null, max=null, min=0, stack=false, draw='line', empty=null, softMax=null, decimals=null, colors={})::
    local fixed = self.seriesColors(targets, colors);
    self.panel('TimeSeriesChart', title, description, targets, {
      legend: { position: 'bottom', mode: 'list', size: 'small' },
      yAxis: {
        format: format(unit),  // with fixed decimals, neighbouring ticks would have the same text
        [if min != null then 'min']: min,
        [if max != null then 'max']: max,
      },
      visual: {
        display: if draw == 'bars' then 'bar' else 'line',
        lineWidth: 1,
        areaOpacity: if stack then 0.3 else 0,
        connectNulls: false,
        // The default derives a color from the series' name, which can be red or nearly invisible.
        palette: { mode: 'categorical' },
        [if stack then 'stack']: 'all',
      },
      [if thresholds != null then 'thresholds']: translated(thresholds),
      [if fixed != {} then 'querySettings']: $.fixed(targets, fixed),
    }, width, height, empty),

  // The colours of queries, by their legends.
  fixed(targets, names):: [
    { queryIndex: i, colorMode: 'fixed', colorValue: colors[names[targets[i].name]] }
    for i in std.range(0, std.length(targets) - 1)
    if std.objectHas(names, targets[i].name)
  ],

  events(title, description, targets, width=8, height=8, colors={})::
    self.lines(title, description, targets, 'short', width, height, stack=true, draw='bars', decimals=0, colors=colors),

  // A tile. Without a value it shows the text `empty`. With `text: 'name'` it shows the label of the legend.
  stat(title, description, targets, unit='short', width=3, height=4, thresholds=$.neutral, mappings=[], decimals=null, color=null, empty='no data', text='auto')::
    local judged = thresholds != $.neutral || mappings != [];
    self.panel('StatChart', title, description, [target { expr: atEnd('(%s) or on () vector(NaN)' % target.expr), name: '' } for target in targets], {
      calculation: 'last',
      format: format(unit, decimals),
      colorMode: if judged then 'background_solid' else 'none',
      [if text == 'name' then 'metricLabel']: std.stripChars(targets[0].name, '{}'),
      thresholds: translated(thresholds),
      mappings: $.states(mappings) + [
        { kind: 'Misc', spec: { value: 'NaN', result: { value: empty, color: colors.text } } },
      ],
    }, width, height),

  states(mappings):: [
    {
      kind: 'Value',
      spec: { value: std.toString(state[0]), result: { value: state[1], color: colors[state[2]] } },
    }
    for state in mappings
  ],

  timeline(title, description, targets, states=[], width=24, height=7, thresholds=null, empty=null)::
    self.panel('StatusHistoryChart', title, description, targets, { mappings: $.states(states) }, width, height, empty),

  // A table of instant queries, joined by `key`, with the columns that Grafana's has.
  table(title, description, targets, key, columns, width=24, height=9, first=null)::
    local shown = { [$.field(column.field)]: column for column in columns };
    local labels = [column.field for column in columns if !std.startsWith(column.field, 'Value #')];
    local values = ['value #%d' % i for i in std.range(1, std.length(targets))];
    // Perses joins only on named labels. Sites that they do not separate share a row, with the worst value.
    local worst(i) =
      local thresholds = std.get(std.get(shown, values[i], {}), 'thresholds', $.neutral);
      local aggregation = if std.member(['red', 'orange'], base(thresholds)) then 'min' else 'max';
      targets[i] { expr: aggregation + ' by (' + std.join(', ', [key] + labels) + ') (' + super.expr + ')' };
    self.panel('Table', title, description, std.makeArray(std.length(targets), worst), {
      density: 'compact',
      defaultColumnWidth: 'auto',
      transforms: [{ kind: 'MergeIndexedColumns', spec: { column: label } } for label in std.set([key] + labels)]
                  + [{ kind: 'JoinByColumnValue', spec: { columns: [key] } }],
      columnSettings: [
        {
          name: $.field(column.field),
          header: column.name,
          enableSorting: true,
          [if std.get(column, 'unit') != 'string' then 'format']: format(std.get(column, 'unit', 'short'), std.get(column, 'decimals')),
          [if std.objectHas(column, 'width') then 'width']: column.width,
          [if std.objectHas(column, 'links') then 'dataLink']: column.links,
          [if std.objectHas(column, 'thresholds') || std.objectHas(column, 'mappings') then 'cellSettings']: $.cells(column),
          [if column.name == first then 'sort']: 'desc',
        }
        for column in columns
      ] + [
        { name: name, hide: true }
        for name in ['timestamp', key] + values
        if !std.objectHas(shown, name)
      ],
    }, width, height),

  // Grafana's name of a column in Perses.
  field(name)::
    if std.startsWith(name, 'Value #') then 'value #%d' % (std.codepoint(name[7]) - std.codepoint('A') + 1) else name,

  // The first condition that is true counts, so the highest threshold comes first.
  cells(column)::
    local paint(color) = if color == 'transparent' then {} else { textColor: '#ffffff', backgroundColor: colors[color] };
    local thresholds = std.get(column, 'thresholds', $.neutral);
    local first = steps(thresholds);
    [
      { condition: { kind: 'Value', spec: { value: std.toString(state[0]) } }, text: state[1] } + paint(state[2])
      for state in std.get(column, 'mappings', [])
    ] + [
      { condition: { kind: 'Range', spec: { min: step.value } } } + paint(step.color)
      for step in std.reverse(first)
    ] + (
      if std.member(['text', 'transparent'], base(thresholds)) then []
      else [{ condition: { kind: 'Range', spec: { min: -1e12 } } } + paint(base(thresholds))]
    ),

  // The rules' own alerts, with those that matter most at the top.
  alerts(title, description, filter, width=12, height=8, runbooks='')::
    local paint(severity, color) = {
      condition: { kind: 'Value', spec: { value: severity } },
      textColor: '#ffffff',
      backgroundColor: colors[color],
    };
    local active = 'max by (alertname, etcd_cluster, severity, alertstate) (ALERTS%s)' % filter;
    local none = 'label_replace(count(%s) unless count(%s), "severity", "no alerts", "", "")' % [q.of('up'), active];
    self.panel('Table', title, description, [
      self.withSiteColumn(self.now('%s or %s' % [active, none])),
    ], {
      density: 'compact',
      columnSettings: [
        { name: 'severity', header: 'Severity', width: 90, enableSorting: true, sort: 'asc' },
        { name: 'alertname', header: 'Alert', dataLink: { url: runbooks % '${__data.fields["alertname"]}', title: 'Runbook', openNewTab: true } },
        { name: 'etcd_cluster', header: 'Cluster' },
        { name: 'site_name', header: 'Site' },
        { name: 'alertstate', header: 'State', width: 80 },
        { name: 'timestamp', hide: true },
        { name: 'value', hide: true },
      ],
      cellSettings: [paint('critical', 'red'), paint('warning', 'orange')],
    }, width, height),

  row(title, panels, collapsed=false, extra={}):: { title: title, panels: panels, collapsed: collapsed },
}
