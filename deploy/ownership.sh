# shellcheck shell=bash
# Sourced by the quickstart and tests/run, so that the owner of a clone can build again after sudo.

# return_build ROOT NAME...: gives root's files in ROOT/build/NAME to the owner of ROOT. Other
# directories are left alone, because some hold root filesystems.
return_build() {
  local name
  ((EUID == 0)) && [[ ! -O $1 ]] || return 0
  for name in "${@:2}"; do
    [[ ! -e $1/build/$name ]] || chown -R --from=0 --reference="$1" "$1/build/$name"
  done
}
