name: Night
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  all-stages:
    uses: ./.github/workflows/all-stages.yml
  fresh-seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
          cache: npm
      - name: Simulate for an hour, with seeds that no earlier night had
        run: |
          first=$((GITHUB_RUN_NUMBER * 100000))
          node tools/run.mjs packages/app/simulator/src/main.ts --seeds "$first..$((first + 99999))" --minutes 60 --jobs 4
  mutation:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
          cache: npm
      - run: npm run test:mutation
