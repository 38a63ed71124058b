name: Caches
description: Installs ccache, and keeps compiled objects, lint results and the Go test servers between runs.

inputs:
  name:
    description: Keeps the caches of jobs apart that build different things.
    required: true

runs:
  using: composite
  steps:
    - name: Install ccache
      shell: bash
      run: |
        apt-get update
        apt-get install --yes --no-install-recommends ccache zstd
        # GitHub keeps 10 GB of caches for the whole repository.
        echo CCACHE_MAXSIZE=700M >>"$GITHUB_ENV"
    # A cache is never updated, so each run saves a new one and starts from the latest.
    - uses: actions/cache@v5
      with:
        path: |
          ~/.cache/ccache
          ~/.cache/etcd-warden-lint
        key: objects-${{ inputs.name }}-${{ github.run_id }}
        restore-keys: objects-${{ inputs.name }}-
    # Each directory records its sources, and is rebuilt if they have changed. The binaries are a
    # small fraction of Go's own caches.
    - uses: actions/cache@v5
      with:
        path: |
          build/actionlint
          build/deploy-tools
          build/etcd-versions
          build/rclone
          build/s3-server
        key: servers-${{ inputs.name }}-${{ hashFiles('tests/lab/servers/**', 'tests/deploy/tools/**', 'tests/checks/actionlint/**') }}
        restore-keys: servers-${{ inputs.name }}-
