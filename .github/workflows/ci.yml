name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # Debian 12 with Go and git. The linters are pinned to Debian 12's versions.
      image: golang:1.27-bookworm
      # The tests need network and mount namespaces, /dev/fuse, and a PID 1 that reaps orphans.
      options: --privileged --init
    env:
      CI: "true"
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the linters select files by their history
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: git config --system --add safe.directory '*'
      - uses: ./.github/actions/toolchain
      - uses: ./.github/actions/caches
        with:
          name: ci
      - run: .ci/run

  # The released artefacts are built with Debian 12's own GCC and CMake.
  gcc:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container: buildpack-deps:bookworm-scm
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/caches
        with:
          name: gcc
      - run: deploy/dependencies --build
      - run: cmake -B build -G Ninja -DWARDEN_TESTS=OFF -DCMAKE_CXX_COMPILER_LAUNCHER=ccache
      - run: cmake --build build
