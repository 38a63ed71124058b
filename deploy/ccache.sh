# shellcheck shell=bash
# Sourced by the quickstart and tests/run, which share a build and so must use ccache the same way.

# use_ccache ROOT: builds through ccache if it is installed.
use_ccache() {
  command -v ccache >/dev/null || return 0
  export CMAKE_C_COMPILER_LAUNCHER=ccache CMAKE_CXX_COMPILER_LAUNCHER=ccache
  # Lets a clone in another directory reuse the objects.
  export CCACHE_BASEDIR=$1 CCACHE_NOHASHDIR=yes
}
