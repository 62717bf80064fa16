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
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 26
          cache: npm
      - name: Simulate for an hour, with seeds that no earlier night had
        run: |
          first=$((GITHUB_RUN_NUMBER * 100000))
          node tools/run.mjs packages/app/simulator/src/main.ts --seeds "$first..$((first + 99999))" --minutes 60 --jobs 4
  storage-campaign:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/set-up
      - name: Break real disks for up to 1,000 rounds, with seeds that no earlier night had
        run: |
          first=$((GITHUB_RUN_NUMBER * 1000))
          sudo -E env "PATH=$PATH" npm run campaign:storage -- --seeds "$first..$((first + 199))" --minutes 90 --jobs 6
      - if: failure()
        run: sudo sh -c 'tar -czf storage-campaign.tgz /tmp/ottla-campaign-*/seed-*'
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: storage-campaign
          path: storage-campaign.tgz
  kafka-suite:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/set-up
      - run: sudo -E env "PATH=$PATH" npm run kafka-suite -- --shard ${{ matrix.shard }}/4 --jobs 3 --results /tmp/kafka-suite
      - if: always()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: kafka-suite-${{ matrix.shard }}
          path: /tmp/kafka-suite
  mutation:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        area:
          - raft
          - state-machine
          - coordinators
          - controller
          - acls
          - replication
          - wal
          - recovery
          - recovery-decision
          - producers
          - retention
          - tiering
          - mirror
          - backup
          - sasl
          - broker-security
          - http
          - http-client
          - single-sign-on
          - watermarks
          - tokens
          - sql-statements
          - masking
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 26
          cache: npm
      - run: npm run test:mutation -- ${{ matrix.area }}
      - if: always()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: mutation-${{ matrix.area }}
          path: coverage/mutation/*.html
