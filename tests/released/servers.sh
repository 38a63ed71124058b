# shellcheck shell=bash
# Starts and stops servers for check-released and recorder/store-data. The caller sets the variables
# below, kills the processes in the array `pids` on exit, and runs in the directory `place`.
: "${here:?}" "${commit:?}" "${place:?}" "${seen:?}" "${WARDEN:?}" "${ETCD:?}"

# Plans and journals contain peer URLs, so the ports cannot be chosen freely. Each record has its own
# loopback address instead, and the lock on `place` admits one user of this address at a time.
address=127.$((16#${commit:0:2})).$((16#${commit:2:2})).$((16#${commit:4:2}))
declare -A pid_of

# Members are named by a digit: 0 is the only member of `prod`, and 1 to 3 are the cluster `trio`.
client_url() { echo "http://$address:2240$1"; }
peer_url() { echo "http://$address:2241$1"; }

warden() { "$WARDEN" "$@"; }

# Usage: ctl MEMBER ARGUMENTS...
ctl() { ETCDCTL_API=3 ETCDCTL_ENDPOINTS=$(client_url "$1") etcdctl --command-timeout 60s "${@:2}"; }

# Usage: gateway MEMBER PATH JSON
gateway() { curl --silent --show-error --fail --max-time 60 --data "$3" "$(client_url "$1")/v3/$2"; }

# Repeats a shell command until it succeeds, and fails after two minutes or if a server exits.
wait_for() {
  local pid end=$((SECONDS + 120))
  until eval "$1" >/dev/null 2>&1; do
    ((SECONDS < end)) || return 1
    for pid in "${pids[@]}"; do kill -0 "$pid" 2>/dev/null || return 1; done
    sleep 0.2
  done
}

# Usage: start NAME COMMAND...
start() {
  "${@:2}" >>"$seen/$1.log" 2>&1 9<&- &
  pids+=($!)
  pid_of[$1]=$!
}

# Usage: stop NAME [SIGNAL]
stop() {
  local index pid=${pid_of[$1]:-}
  [[ $pid ]] || return 1
  kill -s "${2:-TERM}" "$pid"
  wait "$pid" 2>/dev/null || true
  for index in "${!pids[@]}"; do
    [[ ${pids[index]} != "$pid" ]] || unset 'pids[index]'
  done
  unset "pid_of[$1]"
}

# Usage: etcd_flags MEMBER DATA-DIR. Prints one flag on each line.
etcd_flags() {
  local members
  members=etcd-0=$(peer_url 0)
  (($1 == 0)) || members=etcd-1=$(peer_url 1),etcd-2=$(peer_url 2),etcd-3=$(peer_url 3)
  printf -- '--%s\n' "name=etcd-$1" "data-dir=$2" "initial-cluster=$members" \
    initial-cluster-token=released {listen,advertise}-client-urls="$(client_url "$1")" \
    {listen,initial-advertise}-peer-urls="$(peer_url "$1")"
}

# Usage: start_etcd MEMBER DATA-DIR
start_etcd() {
  local flags
  mapfile -t flags < <(etcd_flags "$1" "$2")
  start "etcd-$1" "$ETCD" "${flags[@]}"
}

# Waits until a linearizable read through the member succeeds.
wait_for_etcd() { wait_for "curl --silent --max-time 10 $(client_url "$1")/health | grep true"; }

# Starts the cluster `trio`. Member 3 is a static pod, which runs while its manifest is in place.
start_trio() {
  mkdir -p trio/kubernetes/manifests
  start_etcd 1 trio/etcd-1
  start_etcd 2 trio/etcd-2
  mkdir -p "$seen/image" && ln -sf "$(command -v "$ETCD")" "$seen/image/etcd"
  start kubelet "$here/../lab/stand_ins/kubelet" --pod-manifest-path trio/kubernetes/manifests \
    --programs "$seen/image"
  wait_for_etcd 1 && wait_for_etcd 2
}

# Runs `member replace` for member 3 of `trio` with exec, so call it in a subshell.
exec_replace() {
  exec "$WARDEN" member replace etcd-3 --manifests-dir trio/kubernetes/manifests --yes \
    --endpoints "$(client_url 1),$(client_url 2)" --command-timeout 30s --timeout 2m "$@"
}

# Usage: at OFFSET COMMAND... Runs a function with another address, so that clusters run side by side.
at() {
  local address=${address%.*}.$(((${address##*.} + $1) % 255))
  "${@:2}"
}

# Usage: client_urls MEMBER...
client_urls() {
  local member
  for member; do client_url "$member"; done | paste --serial --delimiters ,
}

# Usage: boot MACHINE. Starts the host whose files are in machines/MACHINE: see `machine`.
boot() {
  rm -f "machines/$1/ready"
  start "machine-$1" unshare --mount --pid "$here/machine" "$place/machines/$1" \
    "$WARDEN" "$(command -v "$ETCD")" "$seen/$1"
  wait_for "test -e machines/$1/ready"
}

# Usage: on MACHINE PROGRAM ARGUMENTS... There, etcd-warden is the binary under test.
on() {
  local spaces=/proc/${pid_of[machine-$1]:?}/ns
  nsenter --mount="$spaces/mnt" --pid="$spaces/pid_for_children" \
    env --chdir "$place" --unset ETCDCTL_ENDPOINTS "PATH=/usr/local/sbin:$PATH" "${@:2}" 9<&-
}

# Usage: recover_on MACHINE FLAGS... Every host's cluster includes members 1 to 3.
recover_on() {
  on "$1" etcd-warden recover --endpoints "$(client_urls 1 2 3)" --yes --timeout 2m \
    --report "$seen/$1/report.txt" "${@:2}"
}

# awaited.json expires after a day, so this sets the copy's timestamp to now.
# Usage: renew_awaited MACHINE
renew_awaited() {
  sed -i -E "s/(\"since\": *\")[^\"]*/\1$(date --utc +%FT%T.%3NZ)/" \
    "machines/$1"/var/lib/etcd-warden-recover/*/awaited.json
}

# Usage: unpack_many MACHINE. An entry in .summary is valid only while its manifest has the same inode,
# and a new tmpfs gives the same inodes each time.
unpack_many() {
  mkdir -p many && on "$1" mount --no-mtab -t tmpfs tmpfs many &&
    on "$1" tar --extract --no-same-owner --file many.tar.xz --directory many
}

# Usage: begin NAME COMMAND... Runs a function in the background. `finish NAME` returns its exit code.
begin() {
  "${@:2}" >"$seen/$1.log" 2>&1 9<&- &
  pid_of[$1]=$!
}
finish() { wait "${pid_of[$1]}"; }

# Usage: restore_into NAME PLAN-ARGUMENTS... Restores the member etcd-0 into restored/NAME.
# Without a configuration, the plan leaves the fetched snapshot in TMPDIR.
restore_into() {
  TMPDIR=$place/restored warden restore plan "${@:2}" --data-dir "$place/restored/$1" --output "$1.json" &&
    warden restore run --plan "$1.json" --member etcd-0
}

# The listen address of a daemon that runs next to check-released's own.
daemon_address() { echo "$address:22421"; }

# Prints what this daemon reports about its cluster after a scrape.
cluster_status() {
  curl --silent --fail --output /dev/null "http://$(daemon_address)/metrics" &&
    curl --silent --fail "http://$(daemon_address)/api/v1/status" | jq --exit-status '.clusters[0]'
}

# Usage: start_other CONFIG. Starts this daemon under the name `other`.
start_other() { start other "$WARDEN" serve --config.file "$1" --web.listen-address "$(daemon_address)"; }
other_metrics() { curl --silent --fail "http://$(daemon_address)/metrics"; }

# Usage: renew_window MEMBER. A maintenance window lasts a day at most, so this moves it to now.
renew_window() {
  local value key=/etcd-warden/maintenance
  value=$(ctl "$1" get "$key" --print-value-only | jq --exit-status --compact-output \
    --arg now "$(date --utc +%FT%T.%3NZ)" --arg later "$(date --utc --date '1 hour' +%FT%T.%3NZ)" \
    '.started = $now | .until = $later') && ctl "$1" put --ignore-lease "$key" "$value"
}

# Usage: damage FILE. Keeps the size.
damage() { printf damaged | dd of="$1" bs=1 seek=$(($(stat --format %s "$1") - 7)) conv=notrunc status=none; }

bucket_address() { echo "$address:22422"; }

# Serves the directory `bucket` as a read-only S3 bucket.
start_bucket() {
  start bucket "$here/bucket" "$(bucket_address)" &&
    wait_for "curl --silent --fail http://$(bucket_address)/bucket"
}

# Usage: with_bucket_credentials COMMAND...
with_bucket_credentials() {
  AWS_ACCESS_KEY_ID=released AWS_SECRET_ACCESS_KEY=released-throw-away AWS_EC2_METADATA_DISABLED=true "$@"
}

# Puts the binary under test where the stored scripts in node-tools/ expect theirs.
link_node_tools() {
  local bin
  bin=node-tools/$(<logs/node-tools)/bin
  mkdir -p "$bin" && ln -s "$WARDEN" "$bin/etcd-warden" && chmod +x node-tools/{etcd-warden,recover}
}

# Usage: install_kubelet MACHINE. Also installs a kubectl that finds no Secrets.
install_kubelet() {
  local root=machines/$1 options='--pod-manifest-path /etc/kubernetes/manifests --programs /usr/local/sbin'
  install "$here/../lab/stand_ins/kubelet" "$root/programs" &&
    install <(printf '%s\n' '#!/bin/sh' "echo '{\"items\": []}'") "$root/programs/kubectl" &&
    install -D --mode 644 <(printf '%s\n' '[Service]' "ExecStart=/usr/local/sbin/kubelet $options") \
      "$root/etc/systemd/system/kubelet.service" &&
    on "$1" mkdir -p /run/systemd/system /etc/kubernetes/manifests
}

# Usage: set_hook MACHINE COMMAND. The machine's systemctl runs the command first, with its own arguments.
set_hook() { printf '%s\n' '#!/bin/sh' "$2" | on "$1" install /dev/stdin /run/hook; }

# Usage: recover_node MACHINE. Runs the command in the recovery key of the machine `node`.
recover_node() {
  on "$1" etcd-warden recover --destination "$place/machines/node/var/lib/copies/prod" \
    --key-file node.key --yes --timeout 2m --report "$seen/$1/report.txt"
}
