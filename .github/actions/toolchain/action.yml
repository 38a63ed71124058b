name: Toolchain
description: Installs micromamba, and with it the GCC, CMake and Python that Debian 12 lacks.

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - name: Install GCC, CMake and Python
      shell: bash
      run: |
        python=$(cat .python-version)
        micromamba create --yes --quiet --prefix /opt/toolchain --override-channels --channel conda-forge \
          gxx_impl_linux-64=16 cmake=4.4 "python=$python"
        ln -s /opt/toolchain/bin/{cmake,ctest,"python$python"} /usr/local/bin/
        # The compilers must use Debian's headers and libraries instead of conda's.
        for name in gcc g++; do
          printf '#!/bin/sh\nexec /opt/toolchain/bin/x86_64-conda-linux-gnu-%s --sysroot=/ "$@"\n' "$name" \
            >"/usr/local/bin/$name"
          chmod 755 "/usr/local/bin/$name"
        done
