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
      - uses: actions/checkout@v4
      - uses: ./.github/actions/set-up
      - uses: ./.github/actions/external-suites
      - run: sudo -E env "PATH=$PATH" bash .ci/run --all --no-skips
