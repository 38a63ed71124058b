# shellcheck shell=bash
# Sourced by .ci/run and the scripts that it starts, to measure the parts of a run.

# timed PART COMMAND...: runs the command, and appends its duration to the file $WARDEN_TIMES, if set.
timed() {
  local TIMEFORMAT="%0R %0U %0S $1" code=0
  { time "${@:2}" 2>&3 3>&- || code=$?; } 3>&2 2>>"${WARDEN_TIMES:-/dev/null}"
  return "$code"
}

# Prints a table of $WARDEN_TIMES, with one row for each part.
print_times() {
  awk -v total="$SECONDS" '
    function clock(seconds) { return sprintf("%d:%02d", seconds / 60, seconds % 60) }
    function row(part, wall, cpu) { printf "%-44s %7s %7s\n", part, wall, cpu }
    {
      part = $0
      sub(/^[0-9]+ [0-9]+ [0-9]+ /, "", part)
      if (!(part in wall)) parts[++count] = part
      wall[part] += $1
      cpu[part] += $2 + $3
      measured += $1
    }
    END {
      row("Part (minutes:seconds)", "wall", "CPU")
      for (i = 1; i <= count; i++) row(parts[i], clock(wall[parts[i]]), clock(cpu[parts[i]]))
      row("other", clock(total > measured ? total - measured : 0))
      row("total", clock(total))
    }' "$WARDEN_TIMES"
}
