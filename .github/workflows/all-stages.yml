# Every stage of CI, including those that run the test suites of other projects against Ottla.
name: All stages
on:
  workflow_call:
permissions:
  contents: read
jobs:
  all-stages:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          # The upgrade stages build earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/set-up
      - uses: ./.github/actions/external-suites
      - run: sudo -E env "PATH=$PATH" bash .ci/run --all --no-skips
