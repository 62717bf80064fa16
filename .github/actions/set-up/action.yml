name: Set up
description: The tools with which the tests install their outside programs, and the cache of those programs.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with:
        node-version: 20
        cache: npm
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: 17
    - uses: actions/setup-go@v5
      with:
        go-version-file: interop/harness/pinned/go/go.mod
        cache: false
    - uses: mamba-org/setup-micromamba@v2
    - uses: actions/cache@v4
      with:
        path: ${{ runner.temp }}/ottla-interop
        key: interop-${{ github.workflow }}-${{ hashFiles('interop/harness/pinned/**', 'interop/harness/install.ts') }}
    # Debian's packages, network namespaces and small file systems need root.
    - shell: bash
      run: |
        echo "OTTLA_INTEROP_CACHE=$RUNNER_TEMP/ottla-interop" >> "$GITHUB_ENV"
        sudo git config --system --add safe.directory '*'
