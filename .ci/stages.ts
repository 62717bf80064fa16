// All stages of CI. The costs are rough and static, so that the selection never depends on a clock.

/** The lists hold path prefixes, or suffixes such as `*.md`. A stage without triggers runs only with `--all`. */
interface Triggers {
  /** A change to one of these paths always runs the stage. */
  readonly requiredBy?: 'always' | readonly string[]
  /** The code that the stage exists to test. Like `requiredBy`, but subject to the budget if the change is unknown. */
  readonly covers?: readonly string[]
  /** A change to one of these paths runs the stage if the budget allows. */
  readonly relatedTo?: readonly string[]
}

export interface Stage extends Triggers {
  readonly name: string
  /** Seconds on two cores, beside another stage. */
  readonly cost: number
  /** No other stage runs at the same time. */
  readonly isAlone?: true
  /** A shell command whose last line is `N passed, N failed`. Without it, the name is a test file in `interop/`. */
  readonly command?: string
}

/** Related stages are added until a run costs this many seconds, summed over both lanes. Required stages ignore it. */
export const BUDGET = 4200

// Each area includes the code that it is built on.
const CORE = ['packages/core/', 'package-lock.json']
const APP = ['packages/app/cli/', 'packages/app/host/', 'packages/app/ottla/']
const BROKER = [
  ...CORE,
  'packages/cluster/',
  'packages/app/host/src/node/',
  'packages/app/host/src/process/',
  'packages/app/cli/src/node/',
  'packages/app/cli/src/commands/start.ts',
  'packages/app/cli/src/commands/storage-format.ts',
  'packages/app/cli/src/commands/storage-recover.ts',
  'packages/app/cli/src/commands/storage-repair.ts',
]
/** The code that writes the files which Apache Kafka must be able to read, or to ignore. */
const FILE_FORMATS = [
  'log/FORMAT.md',
  'log/src/directory/',
  'log/src/producer/producer-snapshot.ts',
  'log/src/segment/',
  'log/src/wal/format.ts',
  'raft/src/bootstrap-checkpoint.ts',
  'raft/src/commit-checkpoint.ts',
  'raft/src/control-batches.ts',
  'raft/src/quorum-state.ts',
  'raft/src/snapshot-file.ts',
].map((path) => `packages/cluster/${path}`)
const CLIENT = [...CORE, 'packages/clients/client/', 'packages/clients/platform/']
const CLUSTER = [...BROKER, ...CLIENT]
const SECURITY = [...CLUSTER, ...APP]
const SCHEMAS = [
  ...CLIENT,
  ...APP,
  'packages/services/registry/',
  'packages/clients/schema/',
  'packages/clients/service-kit/',
]
const CONNECT = [...SCHEMAS, 'packages/services/connect/']
const GATEWAY = [...SCHEMAS, 'packages/services/gateway/']
const STREAMS = [...CLIENT, 'packages/clients/streams/', 'packages/clients/streams-state/']
const SQL = [...STREAMS, ...SCHEMAS, 'packages/clients/sql/', 'packages/services/sql-server/']
const PACKAGING = [...APP, 'tools/', 'package.json', 'package-lock.json', '.gitattributes', '.npmrc']
const BUNDLING = ['tools/build', 'packages/app/kafkajs/', 'packages/core/io-node/src/optional-package.ts']
const KAFKAJS = ['packages/app/kafkajs/', 'packages/clients/client/src/kafkajs']

const SIMULATE = 'node packages/app/simulator/src/main.ts --jobs 2 --seeds'

function interop(name: string, cost: number, triggers?: Triggers): Stage {
  const covers = [`interop/${name}.test.ts`, `interop/${name}/`, ...(triggers?.covers ?? [])]
  if (triggers === undefined) return { name, cost, covers }
  const testCode = [
    `interop/${name.split('/')[0]!}/`,
    'interop/harness/',
    'interop/main.ts',
    'interop/vitest.config.ts',
  ]
  return { name, cost, ...triggers, covers, relatedTo: [...(triggers.relatedTo ?? []), ...testCode] }
}

export const stages: readonly Stage[] = [
  { name: 'test', cost: 250, requiredBy: 'always', isAlone: true, command: 'npm test' },
  { name: 'long-tests', cost: 350, requiredBy: 'always', isAlone: true, command: 'npm run test:long' },
  { name: 'simulation', cost: 250, requiredBy: 'always', command: `${SIMULATE} 1..40` },
  {
    name: 'tiered-simulation',
    cost: 60,
    requiredBy: [...BROKER, 'packages/app/simulator/'],
    command: `${SIMULATE} 1..10 --tiered --ops 400`,
  },
  // A new seed may find an old bug, which is no reason to reject an unrelated commit.
  { name: 'new-seeds', cost: 130, command: `${SIMULATE} "$SIMULATION_SEEDS"` },
  { name: 'workflows', cost: 10, requiredBy: ['.github/', '.ci/'], command: 'node .ci/lint-workflows.ts' },
  interop('docs/site', 150, {
    requiredBy: ['docs/', '*.md', 'tools/site/', 'packages/app/ottla/', 'packages/app/playground/'],
  }),
  { name: 'npm-start', cost: 110, requiredBy: PACKAGING, command: 'node tools/start-try.mjs' },
  // It runs alone, because it replaces `dist/`.
  {
    name: 'packages',
    cost: 90,
    requiredBy: [...PACKAGING, 'packages/'],
    isAlone: true,
    command: 'npm run build && node tools/pack-try.mjs',
  },
  interop('clients/admin', 230),
  interop('clients/apm', 40, { covers: [...BUNDLING, ...KAFKAJS] }),
  interop('clients/basics', 110, { requiredBy: CLIENT, relatedTo: BROKER }),
  interop('clients/broker-faults', 170),
  interop('clients/bundlers', 70, { covers: BUNDLING, relatedTo: CLIENT }),
  interop('clients/consumer-groups', 120, { requiredBy: [...CLIENT, 'packages/cluster/coordinator/'] }),
  interop('clients/flink-spark', 150),
  interop('clients/frameworks', 90, {
    covers: ['docs/frameworks/'],
    relatedTo: [...STREAMS, ...PACKAGING, 'packages/clients/schema/', 'packages/app/'],
  }),
  interop('clients/franz-go', 210),
  interop('clients/kafkajs-behavior', 20, { covers: KAFKAJS, relatedTo: CLIENT }),
  interop('clients/kafkajs-suite', 200),
  interop('clients/kafkajs-types', 10, { requiredBy: [...CLIENT, 'packages/app/kafkajs/'] }),
  interop('clients/nextjs', 120, { covers: ['docs/frameworks/nextjs.md'] }),
  interop('clients/production', 70, { relatedTo: CLIENT }),
  interop('clients/share-groups', 50, { relatedTo: BROKER }),
  interop('cluster/backup', 60, {
    requiredBy: ['packages/services/backup/', 'packages/core/object-store/'],
    relatedTo: CLUSTER,
  }),
  interop('cluster/controller-failover', 80, { requiredBy: BROKER }),
  interop('cluster/dead-broker', 70, { requiredBy: BROKER }),
  interop('cluster/failover', 80, { requiredBy: CLUSTER }),
  interop('cluster/mirror', 150, { requiredBy: ['packages/cluster/mirror/'], relatedTo: CLUSTER }),
  interop('cluster/mixed-quorum', 70, { relatedTo: BROKER }),
  interop('cluster/network-faults', 70, { relatedTo: CLUSTER }),
  interop('cluster/placement', 100, { relatedTo: BROKER }),
  interop('cluster/racks', 40, { relatedTo: BROKER }),
  interop('cluster/reassignment', 40, { relatedTo: BROKER }),
  interop('cluster/rebalance', 80, { relatedTo: [...CLIENT, ...APP] }),
  interop('cluster/rolling-migration', 130, { relatedTo: BROKER }),
  interop('connect/databases', 70, { requiredBy: CONNECT }),
  interop('connect/debezium', 270, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/functions', 25, { covers: ['packages/services/connect/src/connectors/http/'], relatedTo: CONNECT }),
  interop('connect/iceberg', 130, {
    covers: ['packages/services/connect/src/connectors/iceberg/'],
    relatedTo: CONNECT,
  }),
  interop('connect/iceberg-spark', 70),
  interop('connect/mirror-maker', 100, {
    covers: ['packages/services/connect/src/mirror-maker/', 'packages/services/connect/src/connectors/mirror/'],
    relatedTo: CONNECT,
  }),
  interop('connect/mongodb', 90, { covers: ['packages/services/connect/src/connectors/mongodb/'] }),
  interop('connect/mysql', 90, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/mysql-recovery', 110, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/mysql-tables', 70, {
    covers: ['packages/services/connect/src/connectors/jdbc/'],
    relatedTo: CONNECT,
  }),
  interop('connect/mysql-values', 50, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/opensearch', 50, { covers: ['packages/services/connect/src/connectors/elasticsearch/'] }),
  interop('connect/postgres', 90, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/runtime', 80, { requiredBy: CONNECT }),
  interop('connect/sink-conformance', 190, {
    covers: [
      'worker/sink-task.ts',
      'worker/sink-positions.ts',
      'fingerprint.ts',
      'connectors/elasticsearch/bulk-writer.ts',
      'connectors/iceberg/shared-history.ts',
      'connectors/jdbc/offset-keys.ts',
      'connectors/mongodb/collection-writer.ts',
      'connectors/s3/upload.ts',
    ].map((path) => `packages/services/connect/src/${path}`),
    relatedTo: ['packages/services/connect/'],
  }),
  interop('connect/sinks', 50, { requiredBy: CONNECT }),
  interop('connect/transforms', 10, { requiredBy: CONNECT }),
  interop('console/console', 690, {
    covers: ['packages/services/console/'],
    relatedTo: [...CLIENT, ...APP, 'packages/services/console/'],
  }),
  interop('console/single-sign-on', 165, {
    covers: [
      'packages/app/host/src/login/',
      'packages/app/host/src/console/',
      'packages/core/http/src/auth/',
      'interop/console/single-sign-on/',
    ],
    relatedTo: [...APP, 'packages/services/console/'],
  }),
  interop('console/charts', 60, { covers: ['packages/services/console/'], relatedTo: SQL }),
  interop('console/editor', 30, { covers: ['packages/services/console/'], relatedTo: SQL }),
  interop('console/sql', 40, { requiredBy: [...SQL, 'packages/services/console/'] }),
  interop('gateway/brokers', 40, { requiredBy: GATEWAY }),
  interop('gateway/browser', 30, { requiredBy: [...GATEWAY, 'packages/clients/web/', 'examples/live-page/'] }),
  interop('gateway/karapace-rest', 300),
  interop('gateway/mcp', 15, { requiredBy: [...APP, 'packages/services/mcp/', 'packages/services/console/'] }),
  interop('gateway/mqtt', 20, { requiredBy: GATEWAY }),
  interop('gateway/playground', 70, {
    covers: ['packages/app/playground/'],
    relatedTo: [...CLUSTER, 'packages/app/playground/', 'tools/site/'],
  }),
  interop('operations/admin-tools', 50, { relatedTo: BROKER }),
  interop('operations/chart', 10, { requiredBy: ['deploy/'] }),
  { name: 'operations/containers', cost: 300 },
  { name: 'operations/image', cost: 100 },
  interop('operations/kafka-tools', 30, { relatedTo: [...CLIENT, ...APP] }),
  { name: 'operations/kubernetes', cost: 600 },
  { name: 'operations/kubernetes-services', cost: 300 },
  { name: 'operations/publishing', cost: 200 },
  { name: 'operations/compose-services', cost: 200 },
  interop('operations/metrics', 40, { relatedTo: [...BROKER, ...APP, 'deploy/'] }),
  interop('operations/cluster-metrics', 60, { relatedTo: [...BROKER, ...APP, 'deploy/'] }),
  interop('operations/otlp', 10, { relatedTo: [...BROKER, ...APP] }),
  interop('operations/share-tools', 30, { relatedTo: BROKER }),
  interop('project/disaster-drill', 180, {
    covers: [
      'docs/runbook.md',
      'interop/project/drill-shop.mjs',
      'packages/app/cli/src/mirror/',
      'packages/clients/platform/src/mirrors/',
    ],
    relatedTo: [...STREAMS, ...SCHEMAS, 'packages/cluster/mirror/', 'packages/services/backup/', 'examples/orders/'],
  }),
  interop('project/shop', 210, {
    covers: ['examples/orders/', 'docs/tutorial.md'],
    relatedTo: [
      ...STREAMS,
      ...CONNECT,
      ...SCHEMAS,
      'packages/app/',
      'examples/orders/',
      'docs/tutorial.md',
      'tools/tutorial/',
    ],
  }),
  interop('protocol/differential', 270, { requiredBy: 'always' }),
  interop('protocol/scenarios', 720, { relatedTo: CLUSTER }),
  interop('registry/apicurio', 20),
  interop('registry/asyncapi', 15, { relatedTo: SCHEMAS }),
  interop('registry/confluent-node', 20, { requiredBy: SCHEMAS }),
  interop('registry/confluent-python', 50, { requiredBy: SCHEMAS }),
  interop('registry/contracts', 40, { requiredBy: SCHEMAS }),
  interop('registry/json-schema-suite', 5, { requiredBy: SCHEMAS }),
  interop('registry/karapace', 300),
  interop('security/acls', 40, { requiredBy: SECURITY }),
  interop('security/authentication', 70, { requiredBy: SECURITY }),
  interop('security/documented-settings', 50, { requiredBy: [...SECURITY, 'docs/security.md'] }),
  interop('security/managed-kafka', 180, {
    requiredBy: [
      'docs/managed-kafka.md',
      'docs/managed/',
      'interop/security/managed/',
      'packages/clients/client/src/client-properties.ts',
      'packages/clients/client/src/credentials/',
      'packages/clients/client/src/properties/',
    ],
    relatedTo: CONNECT,
  }),
  interop('security/ottla-client', 80, { requiredBy: SECURITY }),
  interop('security/quotas', 20, { relatedTo: BROKER }),
  interop('security/tokens', 30, { requiredBy: SECURITY }),
  interop('sql/clients', 25, { requiredBy: SQL }),
  interop('sql/kills', 90, { requiredBy: SQL }),
  interop('sql/recovery', 120),
  interop('sql/datasets', 40),
  interop('sql/query-validation', 240),
  interop('sql/tutorials', 120),
  interop('cluster/rolling-upgrade', 120),
  interop('storage/campaign', 100, { requiredBy: BROKER }),
  interop('storage/directories', 490, { covers: FILE_FORMATS, relatedTo: BROKER }),
  interop('storage/disk-faults', 200, { requiredBy: BROKER }),
  interop('storage/file-descriptors', 20, { relatedTo: BROKER }),
  interop('storage/kill', 140, { requiredBy: BROKER }),
  interop('storage/object-store', 20, {
    covers: ['packages/core/object-store/', 'packages/core/http-client/'],
    relatedTo: CORE,
  }),
  interop('storage/tiered', 120, {
    requiredBy: ['packages/cluster/tiering/', 'packages/core/object-store/'],
    relatedTo: BROKER,
  }),
  interop('streams/dsl', 20, { requiredBy: STREAMS }),
  interop('streams/examples', 10, { relatedTo: [...STREAMS, 'examples/'] }),
  interop('streams/java-exactly-once', 180, { relatedTo: BROKER }),
  interop('streams/java-handover', 90),
  interop('streams/kills', 110, {
    covers: ['packages/clients/streams/', 'packages/clients/streams-state/'],
    relatedTo: STREAMS,
  }),
  interop('streams/tools', 40, { relatedTo: BROKER }),
]
