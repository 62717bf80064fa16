name: Set up
description: The tools with which the tests install their outside programs, and the cache of those programs.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
      with:
        node-version: 26
        cache: npm
    - uses: actions/setup-java@cf277c60eb25467037889841efdb72551f06f6c3 # v4.9.1
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-python@a26af69be951a213d495a4c3e4e4022e16d87065 # v5.6.0
      with:
        python-version-file: .python-version
    - uses: actions/setup-go@40f1582b2485089dde7abd97c1529aa768e1baff # v5.6.0
      with:
        go-version-file: interop/harness/pinned/go/go.mod
        cache: false
    - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
    - name: Install GCC and Maven, which are older on the runner
      shell: bash
      working-directory: ${{ runner.temp }}
      env:
        MAVEN_VERSION: 3.10.3
      run: |
        micromamba create --yes --quiet --prefix "$PWD/gcc" --channel conda-forge --override-channels gcc=16
        mvn --quiet --batch-mode dependency:copy -DoutputDirectory=. \
          -Dartifact="org.apache.maven:apache-maven:$MAVEN_VERSION:tar.gz:bin"
        tar -xzf "apache-maven-$MAVEN_VERSION-bin.tar.gz"
        printf '%s\n' "$PWD/gcc/bin" "$PWD/apache-maven-$MAVEN_VERSION/bin" >> "$GITHUB_PATH"
    - uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
      with:
        path: ${{ runner.temp }}/ottla-interop
        key: interop-${{ github.workflow }}-${{ strategy.job-index }}-${{ hashFiles('.python-version', 'interop/harness/pinned/**', 'interop/harness/install.ts') }}
    # Debian's packages, network namespaces and small file systems need root.
    - shell: bash
      run: |
        echo "OTTLA_INTEROP_CACHE=$RUNNER_TEMP/ottla-interop" >> "$GITHUB_ENV"
        sudo git config --system --add safe.directory '*'
