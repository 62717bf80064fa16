# Users cannot see or upgrade bundled libraries, so we have to watch their advisories.
name: Audit
on:
  schedule:
    - cron: "43 4 * * *"
  pull_request:
    paths: [package-lock.json]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 26
          cache: npm
      - run: npm run build
      - uses: ./.github/actions/audit
        with:
          directory: dist
