// Merges replicas and keeps sites apart. These wrappers add the replica labels to every `without` and
// `ignoring`, so all other target labels survive. `max without () (x)` is therefore per site, unlike `max(x)`.
// Variables, legends, `by` and `on` need label names, and use `clusterLabels`.
local q = import 'queries.libsonnet';

function(config)
  local labels = [label for label in config.clusterLabels if label != 'etcd_cluster'];
  local grouping = std.join('', [label + ', ' for label in labels]);
  local replicas = std.join('', [label + ', ' for label in config.replicaLabels if !std.member(labels, label)]);
  local matchers = std.join('', ['%s=~"$site_%s", ' % [label, label] for label in labels]);

  local perSite(expr) = std.foldl(
    function(text, edit) std.strReplace(text, edit[0], edit[1]),
    [
      [' without (', ' without (' + replicas],
      [' ignoring (', ' ignoring (' + replicas],
      [' by (', ' by (' + grouping],
      [' on (', ' on (' + grouping],
      [q.scrape, matchers + q.scrape],
      ['ALERTS{', 'ALERTS{' + matchers],
    ],
    expr
  );

  // Sets the label `target` to the values of the site labels and `more`.
  local joined(expr, target, more) =
    'label_join(' + expr + ', "' + std.join('", "', [target, ' '] + labels + more) + '")';
  // The same without the spaces that absent labels leave at either end.
  local displayed(expr, target, more=[]) =
    'label_replace(' + joined(expr, target, more) + ', "' + target + '", "$1", "' + target + '", " *(.*?) *")';

  // Puts the site in front of the legend's first label.
  local withLegend(expr, legend) =
    if !std.startsWith(legend, '{{') then expr
    else
      local label = std.split(legend[2:], '}')[0];
      displayed(expr, label, [label]);

  {
    board(b):: b {
      siteVariables:: [
        b.variable('site_' + label, 'Site: ' + label, 'etcdwarden_up', label, all='.*')
        for label in labels
      ],
      variable(name, label, selector, value, multi=true, extra={})::
        b.variable(name, label, perSite(selector), value, multi, extra),
      annotation(name, description, expr, title, color, enable=true)::
        b.annotation(name, description, perSite(expr), title, color, enable),
    },

    panels(p):: p {
      query(expr, name=''):: p.query(withLegend(perSite(expr), name), name),
      now(expr):: p.now(perSite(expr)),
      withSiteColumn(target):: target {
        expr: 'max without (' + std.join(', ', labels) + ') (' + displayed(target.expr, 'site_name') + ')',
      },

      // `row` identifies a row even if some sites lack a label that others have.
      table(title, description, targets, key, columns, width=24, height=9, first=null)::
        local rows = [self.withSiteColumn(target { expr: joined(target.expr, 'row', [key]) }) for target in targets];
        local site = { field: 'site_name', name: 'Site', unit: 'string' };
        p.table(title, description, rows, 'row', columns[:1] + [site] + columns[1:], width, height, first),
    },
  }
