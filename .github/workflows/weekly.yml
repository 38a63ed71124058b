# The tests that take too long for every push, and the builds that the release gate leaves out.
name: Weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency: weekly-${{ github.ref }}

jobs:
  test:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [full, asan, tsan, grpc]
    runs-on: ubuntu-24.04
    timeout-minutes: 350 # GitHub stops a job after six hours
    container:
      # See ci.yml.
      image: golang:1.27-bookworm
      options: --privileged --init
      volumes:
        - /usr/local/lib/android:/runner-android
    env:
      CI: "true"
    steps:
      # GitHub promises only 14 GB, and the build, Go's caches and the tests' data need about that much.
      - name: Free disk space
        run: find /runner-android -mindepth 1 -delete
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: git config --system --add safe.directory '*'
      - uses: ./.github/actions/toolchain
      - uses: ./.github/actions/caches
        with:
          name: ${{ matrix.part }}

      - if: matrix.part == 'full'
        uses: actions/setup-node@v6 # for the dashboard tools and Azurite
        with:
          node-version: 26
      - if: matrix.part == 'asan' || matrix.part == 'tsan'
        # Clang 14's sanitizers crash with the 32 bits of address randomization that Ubuntu uses.
        run: echo 28 >/proc/sys/vm/mmap_rnd_bits

      - run: ./tests/run "$PART"
        env:
          PART: ${{ matrix.part }}
