# shellcheck shell=bash
# Compares real etcd servers with what recorder/store-data logged. No function here asks etcd-warden.
#
# A log has one JSON object on each line, in the order in which etcd acknowledged the writes:
#   {"revision": 7, "put": KEY, "value": VALUE, "lease": "0"}
#   {"revision": 8, "delete": PREFIX}
#   {"mark": NAME, "time": TIME}      a time at which no write was in progress
#   {"mark": NAME, "backup": ID}      the state that a backup must have
#   {"pin": ID} or {"unpin": ID}
: "${here:?}" "${commit:?}" "${seen:?}"

# Usage: time_of MARK
time_of() { jq --raw-output --arg mark "$1" 'select(.mark == $mark).time' logs/prod.jsonl; }

# Usage: logged_keys LOG MARK. Prints the keys at the mark as etcd's gateway would print them.
logged_keys() {
  jq --slurp --arg mark "$2" '.[:map(.mark) | index($mark) // error("no mark \($mark)")]
    | reduce .[] as $write ({};
        if $write.put then .[$write.put] |= {
          key: ($write.put | @base64), value: ($write.value | @base64), lease: $write.lease,
          create_revision: (.create_revision // $write.revision), mod_revision: $write.revision,
          version: (.version + 1)}
        elif $write.delete then with_entries(select(.key | startswith($write.delete) | not))
        else . end)
    | map(map_values(tostring))' "logs/$1.jsonl"
}

# Usage: compare_keys MEMBER LOG MARK [FIELDS]
# Compares all keys in the member's own database with the log. The lock of a running command, below
# /etcd-warden/, is left out.
compare_keys() {
  local fields=${4:-value, lease, create_revision, mod_revision, version} logged found
  local lines="{key: (.key | @base64d), $fields} | select(.key | startswith(\"/etcd-warden/\") | not)"
  logged=$(logged_keys "$2" "$3" | jq --compact-output ".[] | $lines" | sort) &&
    found=$(gateway "$1" kv/range '{"key": "AA==", "range_end": "AA==", "serializable": true}' |
      jq --compact-output ".kvs[] | {value: \"\", lease: \"0\"} + . | $lines" | sort) &&
    diff <(echo "$logged") <(echo "$found") &&
    echo "$(grep --count . <<<"$found") keys are as in the log"
}

# Usage: compare_directory DATA-DIR MARK [FIELDS]
# Starts etcd on data that was restored from `prod`, and compares it with the log.
compare_directory() { compare_restored prod "$@"; }

# Usage: compare_restored LOG DATA-DIR MARK [FIELDS]
compare_restored() {
  local code=0
  [[ -d $2/member ]] || { echo "$2 has no data of etcd" && return 1; }
  start_etcd 0 "$2"
  wait_for_etcd 0 && compare_keys 0 "$1" "${@:3}" || code=$?
  stop etcd-0
  return "$code"
}

# Usage: list_members MEMBER. Prints "ID NAME PEER-URL IS-LEARNER" for each member, sorted by name.
list_members() { ctl "$1" member list | awk -F ', ' '{ print $1, $3, $4, $6 }' | sort --key 2; }

# Usage: cluster_id MEMBER
cluster_id() {
  printf '%x\n' "$(gateway "$1" maintenance/status '{}' | jq --raw-output .header.cluster_id)"
}

# Usage: compare_planned_members PLAN. The plan must list the members of `trio` as etcdctl did.
compare_planned_members() {
  diff <(cat logs/trio-id logs/trio-members) <(jq --raw-output '.snapshot | .cluster_id,
    (.members | sort_by(.name)[] | "\(.id) \(.name) \(.peer_urls[]) \(.learner)")' "$1") &&
    echo "the plan has the id and the members that etcd reported"
}

# Member 3 of `trio` must be a voting member with a new ID, and the others must be unchanged.
compare_replaced_members() {
  local members old_id
  members=$(list_members 1) && old_id=$(awk '$2 == "etcd-3" { print $1 }' logs/trio-members) &&
    diff <(sed '3s/^[^ ]*//' logs/trio-members) <(sed "/^$old_id /!{3s/^[^ ]*//}" <<<"$members") &&
    echo "etcd-3 is a voter with a new id"
}

# Usage: compare_cluster LOG MARK MEMBER...
# The members must be all voting members of one cluster, have the logged keys, and accept a write.
compare_cluster() {
  local member
  for member in "${@:3}"; do
    wait_for_etcd "$member" && compare_keys "$member" "$1" "$2" || return
  done
  diff <(list_members "$3" | cut -d ' ' -f 2-) <(for member in "${@:3}"; do
    echo "etcd-$member $(peer_url "$member") false"
  done) && wait_for "ctl $3 put written afterwards" || return
  for member in "${@:3}"; do
    wait_for "ctl $member get written | grep afterwards" || return
  done
  echo "$(($# - 2)) voters accept a write"
}

# Usage: compare_history PREFIX. Compares the JSON of `keys history` on standard input with the writes
# below the prefix that the log has after the first backup.
compare_history() {
  local logged
  logged=$(jq --slurp --raw-output --arg prefix "$1" \
    --argjson first "$(jq .revision "catalogue/$(<logs/first-backup).json")" '
    reduce .[] as $write ({keys: [], rows: []};
      def row($key; $change): {revision: ($write.revision | tonumber), $key, $change};
      if $write.put then
        .rows += [row($write.put; if .keys | index([$write.put]) then "changed" else "created" end)]
        | .keys |= (. + [$write.put] | unique)
      elif $write.delete then (.keys | map(select(startswith($write.delete)))) as $gone
        | .rows += ($gone | map(row(.; "deleted"))) | .keys -= $gone
      else . end)
    | .rows[] | select(.revision > $first and (.key | startswith($prefix)))
    | "\(.revision) \(.key) \(.change)"' logs/prod.jsonl | sort) &&
    diff <(echo "$logged") <(jq --raw-output '.[] | "\(.revision) \(.key) \(.change)"' | sort) &&
    echo "$(grep --count . <<<"$logged") changes are as in the log"
}

# Usage: compare_kept DIRECTORY PATTERN. The stored files with such names must be there, unchanged.
compare_kept() {
  (cd "$here/$commit/stored" && find "$1" -name "$2" -exec sha256sum {} +) |
    sha256sum --check --quiet && echo "the stored files are unchanged"
}

# Usage: database_sums DIRECTORY
database_sums() { find "$1" -path '*/snap/db' -exec sha256sum {} + | cut -c -64 | sort; }

# Usage: compare_old_data MACHINE. The databases from before the recovery must exist, under any name.
compare_old_data() {
  ! comm -23 logs/old-databases <(database_sums "machines/$1") | grep . && echo "the old data is kept"
}

# Usage: urls_in FILE. Prints the URLs in a file that `init` wrote on the host `installed`.
urls_in() { sed -n 's/^ *- url: //p' "machines/installed/etc/etcd-warden/$1"; }

# Usage: scrape_discovered URL. Scrapes the first discovered target, as Prometheus would.
scrape_discovered() {
  local target
  target=$(curl --silent --show-error --fail "$1" | jq --exit-status --raw-output '.[0]
    | "http://\(.targets[0])\(.labels.__metrics_path__)?" + (.labels | to_entries
      | map(select(.key | startswith("__param_")) | "\(.key[8:])=\(.value | @uri)") | join("&"))') &&
    curl --silent --show-error --fail --globoff "$target"
}

# Usage: backup_of LOG MARK
backup_of() { jq --raw-output --arg mark "$2" 'select(.mark == $mark).backup' "logs/$1.jsonl"; }

# Usage: compare_pins LOG. Compares the JSON of `backup list` on standard input with the log.
compare_pins() {
  local listed
  listed=$(jq --sort-keys 'map({(.id): (.holds | length > 0)}) | add') &&
    diff <(echo "$listed") <(jq --slurp --sort-keys \
      'map({(.backup // .pin // .unpin // empty): has("pin")}) | add' "logs/$1.jsonl") &&
    echo "the backups match the log; pinned: $(grep --count true <<<"$listed")"
}

# Usage: compare_listed DIRECTORY. Compares the JSON of `backup list` on standard input with the files.
compare_listed() {
  jq --raw-output '.[].id' | sort | diff - <(basename --suffix .json "$1"/2*.json) &&
    echo "the list matches the directory"
}

# Usage: compare_prefix PREFIX MARK. Compares the values below a prefix in `prod` with the log.
compare_prefix() {
  local logged pairs="map(select(.key | @base64d | startswith(\"$1\")) | {key, value}) | sort"
  logged=$(logged_keys prod "$2" | jq "$pairs") &&
    diff <(echo "$logged") <(ctl 0 get --prefix "$1" --write-out json | jq ".kvs | $pairs") &&
    echo "$(jq length <<<"$logged") values match the log"
}

# Usage: compare_time LOG FROM-MARK TO-MARK. One of the JSON times on standard input must be in between.
compare_time() {
  jq --slurp --exit-status --slurpfile log "logs/$1.jsonl" --arg from "$2" --arg to "$3" '
    def time($mark): $log[] | select(.mark == $mark).time;
    any(. > time($from) and . < time($to))' >/dev/null && echo "between the marks $2 and $3"
}

# Usage: judge CHECK ARGUMENTS... The reason for a failure becomes part of the report.
judge() { "$here/judge" "$@" 2>"$seen/judge.log" || { tail -n 5 "$seen/judge.log" && return 1; }; }

# Usage: compare_bundles OLD NEW. The new support bundle must have the old one's files, and its
# bundle.json the same schema and fields.
compare_bundles() {
  local old new
  old=$(describe_bundle "$1") && new=$(describe_bundle "$2") &&
    ! comm -23 <(sort <<<"$old") <(sort <<<"$new") | grep . && echo "the bundle has the same layout"
}
describe_bundle() {
  # Which logs exist depends on the host.
  tar --list --file "$1" | grep --invert-match log &&
    tar --extract --to-stdout --file "$1" etcd-warden-bundle/bundle.json |
    jq --raw-output '.schema, (to_entries[] | "\(.key) \(.value | type)")'
}

# Usage: compare_scrubs OLD NEW. The daemon must have saved its scrub without rereading a segment.
compare_scrubs() {
  ! cmp --silent "$1" "$2" && jq --slurp --exit-status '.[1].files as $new | .[0].files | to_entries
    | map(select(.key | endswith(".seg.zst")) | .value.read_at == $new[.key].read_at)
    | length > 0 and all' "$1" "$2" >/dev/null && echo "no segment was read again"
}

# Usage: list_hosts DESTINATION. Prints the IDs of the hosts that have a record there.
list_hosts() { basename --multiple "$1"/meta/hosts/*.json | cut -d . -f 1 | sort --unique; }

# Usage: describe_files ROOT. Prints the types, modes, link targets and digests of a node's files.
describe_files() {
  (cd "$1" && find etc/kubernetes/pki -printf '%p %y %m %l\n' -type f -exec sha256sum {} + | sort)
}

# Usage: compare_files ROOT VERSION
compare_files() { diff "logs/files-$2" <(describe_files "$1") && echo "the files match the log"; }
