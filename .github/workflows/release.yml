# See "Releasing" in deploy/README.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: golang:1.27-bookworm # Debian 12 with git, and Go for rclone
      options: --privileged --init # the build runs in chroots with their own mounts
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the build fetches from this clone
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: git config --system --add safe.directory '*'
      - run: deploy/release/build --repository "$GITHUB_REPOSITORY" --tag "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: artefacts
          path: build/release/artefacts
          if-no-files-found: error
          overwrite: true

  # A separate job, so that the build and the tests never hold a token that can write.
  publish:
    needs: [ci, build]
    runs-on: ubuntu-24.04 # includes gh, helm and skopeo
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: artefacts
          path: build/release/artefacts
      - run: deploy/release/publish "$GITHUB_REPOSITORY" "$GITHUB_REF_NAME" build/release/artefacts
        env:
          GH_TOKEN: ${{ github.token }}
