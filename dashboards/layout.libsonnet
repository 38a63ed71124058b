// What the boards for Grafana and for Perses have in common: both have a grid of 24 columns.
{
  // The names of all boards and their titles in links.
  boards:: [['fleet', 'Fleet'], ['cluster', 'Cluster'], ['backups', 'Backups'], ['exporter', 'Exporter']],

  // Gives each panel of a row its `gridPos`: from left to right, in lines that are as high as their
  // highest panel. `top` is where the row begins; `y` and `height` of the result are of its last line.
  place(list, top):: std.foldl(
    function(done, panel)
      local fits = done.x + panel.size.w <= 24;
      local x = if fits then done.x else 0;
      local y = if fits then done.y else done.y + done.height;
      // jsonnet computes a field at each use. Without these locals, all earlier panels would be placed again.
      local right = x + panel.size.w;
      local height = if fits then std.max(done.height, panel.size.h) else panel.size.h;
      local placed = done.placed + [panel { gridPos: panel.size { x: x, y: y } }];
      { x: right, y: y, height: height, placed: placed },
    list,
    { x: 0, y: top, height: 0, placed: [] }
  ),
}
