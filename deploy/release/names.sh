# shellcheck shell=bash
# The names that a release is published under. Sourced by build, stamp and publish, which define `die`.

# set_release_names OWNER/NAME TAG TREE: validates the repository, checks the tag against the versions
# in the source tree, and sets version, homepage, registry, image and charts.
# shellcheck disable=SC2034 # the callers use the variables
set_release_names() {
  local field found component='[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*'
  # Image names are stricter than GitHub's repository names, and must be lower case.
  [[ ${1,,} =~ ^$component/$component$ ]] ||
    die "repository '$1' cannot be used as an image name: use OWNER/NAME, both starting and ending with a letter or digit"
  version=$(sed -nE 's/^project\(etcd-warden VERSION ([0-9.]+).*/\1/p' "$3/CMakeLists.txt")
  [[ $2 == "v$version" ]] ||
    die "tag '$2' does not match the project version: use the tag v$version, or change the version in CMakeLists.txt"
  for field in version appVersion; do
    found=$(sed -nE "s/^$field: ([^ ]+).*/\1/p" "$3/deploy/helm/etcd-warden/Chart.yaml")
    [[ $found == "$version" ]] ||
      die "the chart's $field is $found: set it to $version in deploy/helm/etcd-warden/Chart.yaml"
  done
  homepage=https://github.com/$1
  registry=${WARDEN_REGISTRY:-ghcr.io}
  image=$registry/${1,,}
  charts=oci://$image/charts
}
