name: Set up
description: The tools with which the tests install their outside programs, and the cache of those programs.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
      with:
        node-version: 20
        cache: npm
    - uses: actions/setup-java@cf277c60eb25467037889841efdb72551f06f6c3 # v4.9.1
      with:
        distribution: temurin
        java-version: 17
    - uses: actions/setup-go@40f1582b2485089dde7abd97c1529aa768e1baff # v5.6.0
      with:
        go-version-file: interop/harness/pinned/go/go.mod
        cache: false
    - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
    - uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
      with:
        path: ${{ runner.temp }}/ottla-interop
        key: interop-${{ github.workflow }}-${{ strategy.job-index }}-${{ hashFiles('interop/harness/pinned/**', 'interop/harness/install.ts') }}
    # Debian's packages, network namespaces and small file systems need root.
    - shell: bash
      run: |
        echo "OTTLA_INTEROP_CACHE=$RUNNER_TEMP/ottla-interop" >> "$GITHUB_ENV"
        sudo git config --system --add safe.directory '*'
