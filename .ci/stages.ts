// All stages of CI. The costs are rough, and only order the stages and balance the shards.
import { withDependencies } from './packages.ts'

/** The lists hold path prefixes, or suffixes such as `*.md`. Prose matches only `reads`, and code only the others. */
interface Triggers {
  /** For the main judges of an area: its packages and their dependencies. An unknown change also runs the stage. */
  readonly requiredBy?: 'any code' | 'prose only' | readonly string[]
  /** The code that the stage exists to test, unless `requiredBy` already lists it. */
  readonly covers?: readonly string[]
  /** The documents that the stage checks, or whose examples it runs. */
  readonly reads?: readonly string[]
  /** The stage runs only by name or with `--all`, because it needs containers or a checkout, or tries new seeds. */
  readonly isNightly?: true
}

export interface Stage extends Triggers {
  readonly name: string
  /** Seconds on two cores, beside another stage. */
  readonly cost: number
  /** No other stage runs at the same time. */
  readonly isAlone?: true
  /** The command takes the folders of the affected packages, and runs only their tests. */
  readonly isPerPackage?: true
  /** A shell command whose last line is `N passed, N failed`. Without it, a test file in `interop/` runs. */
  readonly command?: string
  /** Replaces `command` if the change is unknown. */
  readonly sampleCommand?: string
  /** The test file in `interop/`. Default: the name of the stage. */
  readonly testFile?: string
  /** Additional environment variables. */
  readonly env?: Readonly<Record<string, string>>
}

const under = (folder: string, ...paths: string[]): string[] => paths.map((path) => `packages/${folder}/${path}`)

const APP = ['packages/app/cli/', 'packages/app/host/', 'packages/app/ottla/']
const BROKER = [
  ...withDependencies('broker', 'io-node'),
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
const FILE_FORMATS = under(
  'cluster',
  'log/src/directory/',
  'log/src/producer/producer-snapshot.ts',
  'log/src/segment/',
  'log/src/wal/format.ts',
  'raft/src/bootstrap-checkpoint.ts',
  'raft/src/commit-checkpoint.ts',
  'raft/src/control-batches.ts',
  'raft/src/quorum-state.ts',
  'raft/src/snapshot-file.ts',
)
const CLIENT = withDependencies('client', 'platform')
const CLUSTER = [...BROKER, ...CLIENT]
const SECURITY = [...CLUSTER, ...APP]
const SCHEMAS = [...withDependencies('registry'), ...APP]
const CONNECT = [...SCHEMAS, ...withDependencies('connect')]
const GATEWAY = [...SCHEMAS, ...withDependencies('gateway')]
const STREAMS = withDependencies('streams')
const SQL = [...SCHEMAS, ...withDependencies('sql-server')]
const SIMULATOR = withDependencies('simulator')
const PACKAGING = [...APP, 'tools/', 'launcher.mjs', 'package.json', 'package-lock.json', '.gitattributes', '.npmrc']
const BUNDLING = ['tools/build', 'packages/app/kafkajs/', 'packages/core/io-node/src/optional-package.ts']
const KAFKAJS = ['packages/app/kafkajs/', 'packages/clients/client/src/kafkajs']
const HTTP_CLIENT = 'packages/core/http-client/'
const REPLICATION = 'packages/cluster/broker/src/replication/'
const TRANSACTIONS = under('cluster', 'broker/src/transactions/', 'coordinator/src/transaction/')
const SHARE_GROUPS = under(
  'cluster',
  'broker/src/share/',
  'coordinator/src/group/share/',
  'coordinator/src/share-state/',
)
const CAPTURE = under('services/connect/src', 'connectors/debezium/', 'discover/', 'worker/compacted-topics.ts')
/** What every captured row passes through on its way to a target. */
const PIPELINE = [...CAPTURE, ...under('services/connect/src', 'worker/', 'converters/', 'data/')]
const APPLICATIONS = ['packages/clients/streams/', 'packages/clients/platform/src/applications/']
const METRICS = ['packages/cluster/server/src/observability/', 'deploy/grafana/', 'deploy/prometheus/']
const IMAGE = ['deploy/image/', 'packages/app/cli/src/container/']

export const STYLES = 'packages/services/console/app/styles/'

const SIMULATE = 'node packages/app/simulator/src/main.ts --jobs 2 --seeds'

function interop(name: string, cost: number, triggers: Triggers): Stage {
  const covers = [`interop/${name}.test.ts`, `interop/${name}/`, ...(triggers.covers ?? [])]
  if (triggers.requiredBy === undefined) return { name, cost, ...triggers, covers }
  const testCode = [
    `interop/${name.split('/')[0]!}/`,
    'interop/harness/',
    'interop/main.ts',
    'interop/vitest.config.ts',
  ]
  return { name, cost, ...triggers, covers: [...covers, ...testCode] }
}

export const stages: readonly Stage[] = [
  { name: 'check', cost: 100, requiredBy: 'any code', command: 'npm run check' },
  { name: 'test', cost: 400, requiredBy: 'any code', isAlone: true, command: 'npm test' },
  {
    name: 'long-tests',
    cost: 900,
    requiredBy: 'any code',
    isAlone: true,
    isPerPackage: true,
    command: 'npm run test:long',
    sampleCommand: "npm run test:long -- '--tagsFilter=!heavy'",
  },
  // Subsets of the stages above.
  { name: 'docs/checks', cost: 20, requiredBy: 'prose only', command: 'npm run check -- --docs' },
  { name: 'docs/examples', cost: 90, requiredBy: 'prose only', isAlone: true, command: 'npm test -- --docs' },
  { name: 'simulation', cost: 125, requiredBy: SIMULATOR, command: `${SIMULATE} 1..20` },
  { name: 'more-simulation', cost: 125, covers: SIMULATOR, command: `${SIMULATE} 21..40` },
  {
    name: 'tiered-simulation',
    cost: 60,
    requiredBy: [...BROKER, 'packages/app/simulator/'],
    command: `${SIMULATE} 1..10 --tiered --ops 400`,
  },
  // A new seed may find an old bug, which is no reason to reject an unrelated commit.
  {
    name: 'new-seeds',
    cost: 130,
    covers: ['packages/app/simulator/'],
    isNightly: true,
    command: `${SIMULATE} "$SIMULATION_SEEDS"`,
  },
  { name: 'workflows', cost: 10, requiredBy: ['.github/', '.ci/'], command: 'node .ci/lint-workflows.ts' },
  interop('docs/site', 150, {
    reads: ['docs/', '*.md'],
    requiredBy: ['tools/site/', 'packages/app/ottla/', 'packages/app/playground/'],
  }),
  { name: 'npm-start', cost: 110, requiredBy: PACKAGING, command: 'node tools/start-try.mjs' },
  // It runs alone, because it replaces `dist/`.
  {
    name: 'packages',
    cost: 130,
    requiredBy: [...PACKAGING, 'packages/'],
    reads: ['README.md', 'docs/start/getting-started.md'],
    isAlone: true,
    command: 'npm run build && node tools/pack-try.mjs',
  },
  interop('clients/admin', 230, { covers: ['packages/clients/client/src/admin/'] }),
  interop('clients/apm', 40, { covers: [...BUNDLING, ...KAFKAJS] }),
  interop('clients/basics', 110, { requiredBy: CLIENT }),
  interop('clients/broker-faults', 170, {
    covers: ['packages/clients/client/src/engine/', 'packages/clients/client/src/producer/'],
  }),
  interop('clients/bundlers', 70, { covers: BUNDLING }),
  interop('clients/consumer-groups', 165, { requiredBy: [...CLIENT, 'packages/cluster/coordinator/'] }),
  interop('clients/flink-spark', 150, { covers: TRANSACTIONS }),
  interop('clients/frameworks', 90, {
    covers: KAFKAJS,
    reads: ['docs/applications/frameworks.md'],
  }),
  interop('clients/franz-go', 210, {
    covers: [...TRANSACTIONS, ...SHARE_GROUPS, 'packages/cluster/coordinator/src/group/consumer/'],
  }),
  interop('clients/kafkajs-behavior', 20, { covers: KAFKAJS }),
  interop('clients/kafkajs-programs', 50, {
    covers: KAFKAJS,
    reads: ['docs/applications/kafkajs.md'],
  }),
  {
    name: 'new-kafkajs-programs',
    cost: 900,
    covers: KAFKAJS,
    isNightly: true,
    testFile: 'clients/kafkajs-programs',
    env: { KAFKAJS_SEED: String(Math.floor(Date.now() / 1000)), KAFKAJS_PROGRAMS: '2000' },
  },
  interop('clients/kafkajs-suite', 200, { covers: KAFKAJS, isNightly: true }),
  interop('clients/kafkajs-types', 10, { requiredBy: [...CLIENT, 'packages/app/kafkajs/'] }),
  interop('clients/log-shippers', 60, {
    covers: ['packages/cluster/dispatch/src/sasl/', 'packages/app/cli/src/commands/consume.ts'],
    reads: ['docs/integrate/logs.md'],
  }),
  interop('clients/nextjs', 120, { covers: BUNDLING, reads: ['docs/applications/frameworks.md'] }),
  interop('clients/production', 70, {
    covers: ['packages/clients/client/src/health.ts', 'packages/clients/client/src/consumer/'],
  }),
  interop('clients/share-groups', 50, {
    covers: [...SHARE_GROUPS, 'packages/clients/client/src/share/'],
  }),
  interop('cluster/backup', 60, {
    requiredBy: ['packages/services/backup/', 'packages/core/object-store/'],
  }),
  interop('cluster/controller-failover', 80, { requiredBy: BROKER }),
  interop('cluster/dead-broker', 70, { requiredBy: BROKER }),
  interop('cluster/failed-disk', 30, {
    covers: [REPLICATION, 'packages/cluster/server/src/balancer/'],
  }),
  interop('cluster/failover', 80, { requiredBy: CLUSTER }),
  interop('cluster/large-cluster', 70, { covers: ['bench/large-cluster/'] }),
  interop('cluster/mirror', 150, {
    covers: [
      'packages/clients/platform/src/mirrors/',
      'packages/app/cli/src/mirror/',
      'packages/app/cli/src/commands/mirror.ts',
    ],
    requiredBy: ['packages/cluster/mirror/'],
  }),
  interop('cluster/mixed-quorum', 70, {
    covers: ['packages/cluster/raft/', 'packages/cluster/metadata/'],
  }),
  interop('cluster/network-faults', 70, {
    covers: [REPLICATION, 'packages/cluster/raft/', 'packages/core/net/'],
  }),
  interop('cluster/placement', 100, {
    covers: ['packages/cluster/controller/src/placement/placement.ts', 'packages/cluster/log/src/manager/'],
  }),
  interop('cluster/racks', 40, { covers: ['packages/cluster/controller/src/placement/placement.ts'] }),
  interop('cluster/reassignment', 40, {
    covers: [REPLICATION, 'packages/cluster/controller/src/placement/reassignments.ts'],
  }),
  interop('cluster/rebalance', 80, { covers: ['packages/clients/client/src/moves/'] }),
  interop('cluster/restarts', 200, {
    covers: [
      ...TRANSACTIONS,
      ...under('cluster', 'log/src/producer/', 'controller/src/partitions/'),
      'interop/cluster/cluster-load.ts',
      'interop/cluster/transaction-load.ts',
    ],
  }),
  interop('cluster/balancer', 120, {
    covers: ['packages/cluster/server/src/balancer/', 'packages/clients/client/src/moves/'],
  }),
  interop('cluster/migration-check', 45, {
    covers: ['packages/cluster/server/src/migration/', 'packages/app/cli/src/migration/'],
  }),
  interop('cluster/rolling-migration', 230, {
    covers: [...FILE_FORMATS, REPLICATION, 'packages/cluster/metadata/'],
  }),
  interop('connect/databases', 70, { requiredBy: CONNECT }),
  interop('connect/debezium', 270, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/functions', 25, {
    covers: ['packages/services/connect/src/connectors/http/', HTTP_CLIENT],
  }),
  interop('connect/iceberg', 130, {
    covers: ['packages/services/connect/src/connectors/iceberg/', HTTP_CLIENT],
  }),
  interop('connect/jdbc-sink', 30, { covers: ['packages/services/connect/src/connectors/jdbc/'] }),
  interop('connect/iceberg-spark', 70, { covers: ['packages/services/connect/src/connectors/iceberg/'] }),
  interop('connect/java-guide', 50, {
    reads: ['docs/integrate/custom-connectors.md'],
    covers: ['packages/services/console/src/connect/'],
  }),
  interop('connect/mirror-maker', 100, {
    covers: ['packages/services/connect/src/mirror-maker/', 'packages/services/connect/src/connectors/mirror/'],
  }),
  interop('connect/mongodb', 130, { covers: ['packages/services/connect/src/connectors/mongodb/'] }),
  interop('connect/mysql', 90, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/mysql-recovery', 110, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/mysql-tables', 70, {
    covers: ['packages/services/connect/src/connectors/jdbc/'],
  }),
  interop('connect/mysql-values', 50, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/opensearch', 50, {
    covers: ['packages/services/connect/src/connectors/elasticsearch/', HTTP_CLIENT],
  }),
  interop('connect/postgres', 90, { covers: ['packages/services/connect/src/connectors/debezium/'] }),
  interop('connect/runtime', 80, { requiredBy: CONNECT }),
  interop('connect/sink-conformance', 260, {
    covers: under(
      'services/connect/src',
      'worker/sink-task.ts',
      'worker/sink-positions.ts',
      'fingerprint.ts',
      'connectors/elasticsearch/bulk-writer.ts',
      'connectors/iceberg/expiry.ts',
      'connectors/iceberg/shared-history.ts',
      'connectors/jdbc/offset-keys.ts',
      'connectors/mongodb/collection-writer.ts',
      'connectors/reconnect.ts',
      'connectors/s3/upload.ts',
    ),
  }),
  interop('connect/sinks', 50, { requiredBy: CONNECT }),
  interop('connect/transforms', 10, { requiredBy: CONNECT }),
  interop('pipelines/campaign', 1600, { covers: CAPTURE, isNightly: true }),
  interop('pipelines/capture', 200, { covers: PIPELINE }),
  interop('pipelines/generated', 150, {
    covers: [...PIPELINE, 'packages/clients/sql/src/plan/', 'interop/pipelines/'],
  }),
  interop('pipelines/recovery', 300, { covers: PIPELINE }),
  interop('pipelines/failover', 120, {
    covers: [
      'interop/pipelines/failover.ts',
      'packages/app/cli/src/mirror/',
      'packages/clients/sql/src/catalog/stored-query.ts',
      'packages/clients/streams/src/manifest/',
      'packages/cluster/mirror/src/sync/',
      ...under('services/connect/src/worker', 'copy-claim.ts', 'copy-decision.ts', 'copy-resync.ts'),
    ],
  }),
  interop('pipelines/results', 70, { covers: ['packages/services/connect/src/discover/'] }),
  interop('pipelines/transactions', 200, { covers: [...PIPELINE, ...under('clients/sql/src', 'plan/', 'run/')] }),
  interop('pipelines/pagila', 60, { covers: CAPTURE, isNightly: true }),
  interop('pipelines/source-safety', 90, { covers: [...CAPTURE, 'packages/services/connect/src/http/diagnostics.ts'] }),
  interop('pipelines/guide', 40, { requiredBy: [...CONNECT, ...SQL], reads: ['docs/integrate/databases.md'] }),
  interop('pipelines/migrations', 220, { covers: [...CAPTURE, 'packages/services/connect/src/connectors/jdbc/'] }),
  interop('pipelines/life-cycle', 400, {
    covers: [
      ...under(
        'services/connect/src/worker',
        'table-copy.ts',
        'copy-resync.ts',
        'copy-decision.ts',
        'copy-claim.ts',
        'copy-receipts.ts',
      ),
      ...under('services/connect/src/connectors/jdbc', 'table-marks.ts', 'table-witness.ts', 'row-hashes.ts'),
      'packages/app/cli/src/connect/table-copies.ts',
    ],
  }),
  interop('console/alerts', 90, { covers: ['packages/services/console/src/watch/'] }),
  interop('console/console', 690, {
    covers: ['packages/services/console/'],
  }),
  interop('console/hosting', 120, {
    reads: ['docs/operate/console.md'],
    covers: [
      'packages/services/console/',
      'packages/app/host/src/login/',
      'packages/app/host/src/console/',
      'packages/app/cli/src/commands/console.ts',
      'deploy/helm-console/',
    ],
  }),
  interop('console/single-sign-on', 165, {
    covers: [
      'packages/app/host/src/login/',
      'packages/app/host/src/console/',
      'packages/core/http/src/auth/',
      HTTP_CLIENT,
    ],
  }),
  interop('console/changes', 60, { requiredBy: ['packages/services/console/'] }),
  interop('console/charts', 60, {
    reads: ['docs/process/files.md'],
    covers: ['packages/services/console/'],
  }),
  interop('console/current', 40, { covers: ['packages/services/console/app/'], isNightly: true }),
  interop('console/editor', 30, { covers: ['packages/services/console/'] }),
  interop('console/layout', 90, { requiredBy: ['packages/services/console/app/', STYLES] }),
  interop('console/sequences', 400, { covers: ['packages/services/console/'], isNightly: true }),
  interop('console/sql', 40, { requiredBy: [...SQL, 'packages/services/console/'] }),
  interop('gateway/brokers', 40, { requiredBy: GATEWAY }),
  interop('gateway/browser', 30, { requiredBy: [...GATEWAY, 'packages/clients/web/', 'examples/live-page/'] }),
  interop('gateway/karapace-rest', 300, { covers: ['packages/services/gateway/src/rest/'], isNightly: true }),
  interop('gateway/mcp', 15, { requiredBy: [...APP, 'packages/services/mcp/', 'packages/services/console/'] }),
  interop('gateway/mqtt', 20, { requiredBy: GATEWAY }),
  interop('gateway/playground', 70, {
    covers: ['packages/app/playground/'],
  }),
  interop('kafka-suite/selection', 300, {
    requiredBy: ['packages/cluster/'],
    covers: ['interop/kafka-suite/'],
  }),
  interop('operations/admin-tools', 50, { covers: ['packages/cluster/controller/'] }),
  interop('operations/chart', 10, { requiredBy: ['deploy/'] }),
  interop('operations/containers', 300, {
    covers: [...IMAGE, 'deploy/compose/'],
    reads: ['docs/operate/deploy.md'],
    isNightly: true,
  }),
  interop('operations/image', 100, { covers: IMAGE, isNightly: true }),
  interop('operations/kafka-tools', 30, {
    covers: ['packages/app/cli/src/kafka-tools/'],
  }),
  interop('operations/kubernetes', 600, { covers: ['deploy/helm/', 'deploy/kubernetes/'], isNightly: true }),
  interop('operations/kubernetes-production', 300, { covers: ['deploy/helm/'], isNightly: true }),
  interop('operations/kubernetes-services', 300, { covers: ['deploy/helm/', 'deploy/helm-console/'], isNightly: true }),
  interop('operations/publishing', 200, { covers: ['tools/release/'], isNightly: true }),
  interop('operations/compose-services', 200, { covers: ['deploy/compose/'], isNightly: true }),
  interop('operations/metrics', 40, { covers: METRICS }),
  interop('operations/cluster-metrics', 60, { covers: METRICS }),
  interop('operations/otlp', 10, {
    covers: ['packages/app/host/src/otlp/', 'packages/cluster/broker/src/telemetry/'],
  }),
  interop('operations/share-tools', 30, { covers: SHARE_GROUPS }),
  interop('project/disaster-drill', 180, {
    reads: ['docs/operate/runbook.md'],
    covers: [
      'interop/project/drill-shop.mjs',
      'packages/app/cli/src/mirror/',
      'packages/clients/platform/src/mirrors/',
    ],
  }),
  interop('project/shop', 210, {
    covers: ['examples/orders/', 'tools/tutorial/', ...under('app', 'project/', 'testing/'), 'packages/core/io-sim/'],
    reads: ['docs/start/tutorial.md'],
  }),
  interop('protocol/differential', 270, { covers: BROKER }),
  interop('protocol/scenarios', 720, {
    covers: ['packages/cluster/broker/src/handlers/', 'packages/core/protocol/tables/apis/'],
  }),
  interop('registry/apicurio', 20, {
    covers: ['packages/services/registry/src/http/', 'packages/clients/schema/src/serde/'],
  }),
  interop('registry/asyncapi', 15, {
    covers: ['packages/app/cli/src/asyncapi/', 'packages/app/cli/src/commands/asyncapi.ts'],
  }),
  interop('registry/confluent-node', 20, { requiredBy: SCHEMAS }),
  interop('registry/confluent-python', 50, { requiredBy: SCHEMAS }),
  interop('registry/contracts', 40, { requiredBy: SCHEMAS }),
  interop('registry/json-schema-suite', 5, { requiredBy: SCHEMAS }),
  interop('registry/karapace', 300, { covers: ['packages/services/registry/'], isNightly: true }),
  interop('security/acls', 40, { requiredBy: SECURITY }),
  interop('security/authentication', 70, { requiredBy: SECURITY }),
  interop('security/documented-settings', 50, { requiredBy: SECURITY, reads: ['docs/operate/security.md'] }),
  interop('security/live-changes', 120, {
    covers: ['packages/app/cli/src/secure/'],
    reads: ['docs/operate/security.md'],
  }),
  interop('security/managed-kafka', 180, {
    reads: ['docs/applications/managed-kafka.md'],
    covers: [
      'interop/security/managed/',
      'packages/clients/client/src/client-properties.ts',
      'packages/clients/client/src/credentials/',
      'packages/clients/client/src/properties/',
    ],
  }),
  interop('security/ottla-client', 80, { requiredBy: SECURITY }),
  interop('security/quotas', 20, {
    covers: ['packages/cluster/broker/src/quotas/', 'packages/cluster/broker/src/telemetry/'],
  }),
  interop('security/tokens', 30, { requiredBy: SECURITY }),
  interop('sql/clients', 25, { requiredBy: SQL }),
  interop('sql/kills', 90, { requiredBy: SQL }),
  interop('sql/recovery', 120, { covers: ['packages/services/sql-server/src/queries/'] }),
  interop('sql/datasets', 40, {
    covers: [
      'packages/clients/sql/src/run/',
      'packages/clients/streams/src/watermarks/',
      'packages/app/cli/src/input/',
    ],
  }),
  interop('sql/query-validation', 240, { covers: ['packages/clients/sql/'], isNightly: true }),
  interop('sql/tutorials', 120, { covers: ['packages/clients/sql/'], isNightly: true }),
  // It reads the documents of earlier releases.
  interop('upgrade/programs', 120, {
    covers: [...SQL, ...KAFKAJS, 'interop/harness/releases.ts'],
    reads: [],
  }),
  // `npm test` opens the fixtures that this stage writes.
  interop('upgrade/stored-data', 240, {
    covers: [
      ...FILE_FORMATS,
      ...CAPTURE,
      'packages/clients/sql/src/catalog/migration.ts',
      'packages/services/backup/src/migration.ts',
      'packages/services/connect/src/connectors/file/',
      'packages/cluster/mirror/',
      'interop/upgrade/',
    ],
  }),
  interop('cluster/rolling-upgrade', 360, {
    covers: ['packages/cluster/server/src/storage/', 'packages/cluster/controller/src/configs/features.ts'],
  }),
  interop('storage/campaign', 120, { requiredBy: BROKER }),
  interop('storage/directories', 490, { covers: FILE_FORMATS }),
  interop('storage/disk-faults', 200, { requiredBy: BROKER }),
  interop('storage/file-descriptors', 20, {
    covers: ['packages/cluster/server/src/storage/open-files.ts', 'packages/core/io-node/src/disk/'],
  }),
  interop('storage/kill', 140, { requiredBy: BROKER }),
  interop('storage/object-store', 20, {
    covers: ['packages/core/object-store/', HTTP_CLIENT],
  }),
  interop('storage/outages', 180, {
    covers: [REPLICATION, ...under('cluster', 'log/src/retention/', 'raft/src/quorum/'), 'interop/storage/campaign/'],
  }),
  interop('storage/tiered', 120, {
    requiredBy: ['packages/cluster/tiering/', 'packages/core/object-store/'],
  }),
  interop('streams/dsl', 20, { requiredBy: STREAMS }),
  interop('streams/examples', 10, {
    covers: ['examples/fraud/', 'examples/recommendations/', 'examples/sales/', 'examples/sensors/'],
  }),
  interop('streams/java-exactly-once', 180, {
    covers: [...TRANSACTIONS, 'packages/cluster/coordinator/src/group/streams/'],
  }),
  interop('streams/java-handover', 90, {
    covers: ['packages/clients/streams/src/cluster/', 'packages/clients/streams/src/state/'],
  }),
  interop('streams/kills', 110, {
    covers: ['packages/clients/streams/', 'packages/clients/streams-state/'],
  }),
  { ...interop('streams/life-cycle', 240, { covers: APPLICATIONS }), env: { INTEROP_SERVER: 'ottla' } },
  {
    ...interop('streams/life-cycle', 240, { covers: APPLICATIONS }),
    name: 'streams/life-cycle-kafka',
    testFile: 'streams/life-cycle',
    env: { INTEROP_SERVER: '4.4.0' },
  },
  interop('streams/tools', 40, { covers: ['packages/cluster/coordinator/src/group/streams/'] }),
]
