# shellcheck shell=bash
# For the scripts that build what tests need from Go modules: they source it.

# The newest Go here: its version, a tab, its path. Nothing where there is none.
find_go() {
  local candidate version
  for candidate in "$(command -v go)" /usr/local/go/bin/go; do
    [[ -x $candidate ]] || continue
    version=$(cd / && GOTOOLCHAIN=local "$candidate" env GOVERSION)
    printf '%s\t%s\n' "${version#go}" "$candidate"
  done | sort -V | tail -n 1
}

# The path of a Go that is new enough for the module in directory $1. Fails without one, and says
# what is missing.
go_for() {
  local found go wanted
  IFS=$'\t' read -r found go < <(find_go) || go=
  wanted=$(sed -n 's/^go //p' "$1/go.mod")
  if [[ ! $go || $(printf '%s\n' "$found" "$wanted" | sort -V | head -n 1) != "$wanted" ]]; then
    printf 'needs Go >= %s, found %s\n' "$wanted" "${found:-none}"
    return 1
  fi
  printf '%s\n' "$go"
}

# Builds packages $4... of the module in directory $2 into directory $3, with the Go at $1, within
# twenty minutes, downloads included. Leaves out symbols and the state of the repository around,
# which nobody needs here. No compiler process collects garbage below a gigabyte: it took a sixth of
# the time. The linker drops the debug information, so the compiler need not generate it.
go_build() {
  local go=$1 module=$2 output=$3
  shift 3
  (
    cd "$module" &&
      GOFLAGS=-mod=readonly GOTOOLCHAIN=local GOWORK=off CGO_ENABLED=0 GOGC=off GOMEMLIMIT=1GiB \
        timeout 20m "$go" build -trimpath -buildvcs=false -gcflags=all=-dwarf=false -ldflags='-s -w' \
        -o "$output/" "$@"
  )
}

# Builds package $3 of the module in directory $1 into directory $2, unless what is there was made of
# the same sources. Where the Go found here is too old it is skipped with a word: $4, the
# name, begins each message. If function $5 is given, it builds in place of go_build, with the same
# arguments. Needs a new shell: it ends it with an error if the build fails.
go_once() {
  local module=$1 store=$2 package=$3 name=$4 builder=${5-go_build} go lock started=$SECONDS
  local stamp=.built-from
  sources() {
    find "$module" -name 'go.*' -o -name '*.go' -o -name '*.py' | LC_ALL=C sort | xargs cat
    [[ $builder == go_build ]] || declare -f "$builder"
  }
  is_built() { [[ -f $store/$stamp ]] && sources | cmp -s - "$store/$stamp"; }
  ! is_built || return 0
  if ! go=$(go_for "$module"); then
    printf '%s: skipped, %s\n' "$name" "$go"
    rm -rf "$store" # of another version
    return 0
  fi
  mkdir -p "$(dirname "$store")"
  exec {lock}>"$(dirname "$store")/.$(basename "$store").lock"
  flock "$lock"
  ! is_built || return 0
  # Built beside its place and renamed there, so that what is there is whole.
  rm -rf "$store.build."*
  scratch=$(mktemp -d "$store.build.XXXXXX")
  trap 'rm -rf "$scratch"' EXIT
  printf '%s: building\n' "$name"
  "$builder" "$go" "$module" "$scratch" "$package" >"$scratch/log" 2>&1 || {
    tail -n 15 "$scratch/log" >&2
    printf '%s: the build failed (see above): is there a network, and disk space?\n' "$name" >&2
    exit 1
  }
  rm "$scratch/log"
  sources >"$scratch/$stamp"
  chmod 755 "$scratch"
  rm -rf "$store"
  mv "$scratch" "$store"
  # What root makes here belongs to whoever owns the tree.
  ((EUID != 0)) || chown -R --reference="$module" "$store"
  ((EUID != 0)) || chown --reference="$module" "$(dirname "$store")"
  printf '%s: built (%s s)\n' "$name" "$((SECONDS - started))"
}
