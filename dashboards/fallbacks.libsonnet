// Queries for panels that have nothing to show while all is well. Perses has no custom text for an empty
// chart, and "No data" looks like a broken scrape, so such a panel gets a series that says why it is quiet.
{
  // A constant series named `text`, wherever `evidence` has series and `expr` has none.
  fallback(expr, text, evidence, value=0)::
    self.query('%d + 0 * count(%s) unless count(%s)' % [value, evidence, expr], text) { fallbackText:: text },

  // The colors of a chart's series by legend: `colors`, and gray for the fallback.
  seriesColors(targets, colors)::
    colors + { [target.fallbackText]: 'gray' for target in targets if std.objectHasAll(target, 'fallbackText') },

  // The query and its fallback.
  queryOr(expr, legend, text, evidence, value=0)::
    [self.query(expr, legend), self.fallback(expr, text, evidence, value)],

  // A timeline of problems, with a green row named `text` while there are none.
  problems(title, description, expr, legend, states, text, evidence, width=24, height=7)::
    local targets = self.queryOr(expr, legend, text, evidence, -1);
    self.timeline(title, description, targets, [[-1, 'ok', 'green']] + states, width, height),
}
