# The tests that take too long for every push.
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
        part: [full, asan, tsan]
    runs-on: ubuntu-24.04
    timeout-minutes: 350 # GitHub stops a job after six hours
    container:
      # See ci.yml.
      image: golang:1.26-bookworm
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
      - uses: ./.github/actions/caches
        with:
          name: ${{ matrix.part }}

      - if: matrix.part == 'full'
        uses: actions/setup-node@v6 # for the dashboard tools and Azurite
        with:
          node-version: 20
      - if: matrix.part == 'full'
        uses: mamba-org/setup-micromamba@v2 # for MinIO
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - if: matrix.part == 'full'
        run: ./tests/run --full

      - if: matrix.part != 'full'
        name: Run the sanitizer's part of the release checks
        env:
          PART: ${{ matrix.part }}
        run: |
          # Clang 14's sanitizers crash with the 32 bits of address randomization that Ubuntu uses.
          echo 28 >/proc/sys/vm/mmap_rnd_bits
          code=0
          ./tests/run --release --only "$PART" || code=$?
          cat "build/release/checks/$PART.log"
          # 3 means that nothing has failed, and that the other parts have not run.
          test "$code" -eq 3
