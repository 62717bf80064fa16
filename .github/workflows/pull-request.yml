name: Pull request
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          fetch-depth: 0
      - uses: ./.github/actions/set-up
      - run: sudo -E env "PATH=$PATH" bash .ci/run --shard ${{ matrix.shard }}/${{ strategy.job-total }}
        env:
          CI_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
  # The commands of the README, without root and in a path with a space. Git on Windows defaults to CRLF.
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        working-directory: my projects/ottla
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          path: my projects/ottla
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 26
      - run: node tools/start-try.mjs
      - run: npm run check
      - run: npm test
  alpine:
    runs-on: ubuntu-24.04
    container: node:26-alpine
    timeout-minutes: 30
    steps:
      - run: apk add --no-cache git
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          path: my projects/ottla
      - working-directory: my projects/ottla
        run: |
          chown -R node .
          su node -c 'node tools/start-try.mjs && npm test'
