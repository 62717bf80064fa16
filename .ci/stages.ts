// All stages of CI. The costs are rough and static, so that the choice of stages never depends on a clock.

export interface Stage {
  readonly name: string
  /** Seconds on two cores, beside another stage. */
  readonly cost: number
  /** `always`, only with `--all`, or if the latest commits touch a path with one of these prefixes. */
  readonly when: 'always' | 'all' | readonly string[]
  /** It has the machine for itself. */
  readonly isAlone?: true
  /** A shell command whose last line is `N passed, N failed`. Without it, the name is a test file in `interop/`. */
  readonly command?: string
}

/** The sum of the costs of one run. A stage that runs alone counts twice, because it blocks both lanes. */
export const BUDGET = 2500

const CORE = ['packages/core/', 'package-lock.json']
const BROKER = [...CORE, 'packages/cluster/']
const CLIENT = [...CORE, 'packages/clients/client/']
const APP = ['packages/app/cli/', 'packages/app/host/', 'packages/app/ottla/']
const CLUSTER = [...BROKER, ...CLIENT]
const CONNECT = [...CLIENT, ...APP, 'packages/services/connect/']
const REGISTRY = [...CORE, ...APP, 'packages/services/registry/', 'packages/clients/schema/']
const STREAMS = [...CLIENT, 'packages/clients/streams/', 'packages/clients/streams-state/']
const SQL = [...STREAMS, 'packages/clients/sql/', 'packages/services/sql-server/', 'packages/app/host/']
const PACKAGING = [...APP, 'tools/', 'package.json', 'package-lock.json']

const SIMULATE = 'node packages/app/simulator/src/main.ts --jobs 2 --seeds'

function interop(name: string, cost: number, when: Stage['when']): Stage {
  const folder = `interop/${name.split('/')[0]!}/`
  return { name, cost, when: typeof when === 'string' ? when : [...when, folder, 'interop/harness/'] }
}

export const stages: readonly Stage[] = [
  { name: 'test', cost: 280, when: 'always', isAlone: true, command: 'npm test' },
  { name: 'long-tests', cost: 190, when: 'always', isAlone: true, command: 'npm run test:long' },
  { name: 'simulation', cost: 250, when: 'always', command: `${SIMULATE} 1..40` },
  { name: 'tiered-simulation', cost: 60, when: BROKER, command: `${SIMULATE} 1..10 --tiered --ops 400` },
  // A rare seed finds an old bug. That is work for the night, and no reason to refuse an unrelated commit.
  { name: 'new-seeds', cost: 130, when: 'all', command: `${SIMULATE} "$SIMULATION_SEEDS"` },
  { name: 'workflows', cost: 10, when: ['.github/', '.ci/'], command: 'node .ci/lint-workflows.ts' },
  {
    name: 'docs',
    cost: 70,
    when: ['docs/', 'tools/site/', 'packages/app/ottla/'],
    command: "npm run docs && echo '1 passed, 0 failed'",
  },
  { name: 'npm-start', cost: 50, when: PACKAGING, command: 'node tools/start-try.mjs' },
  // It runs alone, because the test of the image also writes `dist/`.
  {
    name: 'packages',
    cost: 90,
    when: [...PACKAGING, 'packages/'],
    isAlone: true,
    command: 'npm run build && node tools/pack-try.mjs',
  },
  interop('project/shop', 210, [
    ...STREAMS,
    ...CONNECT,
    ...REGISTRY,
    'packages/app/',
    'examples/orders/',
    'docs/tutorial.md',
    'tools/tutorial/',
  ]),
  interop('protocol/differential', 270, 'always'),
  interop('protocol/scenarios', 720, CLUSTER),
  interop('clients/admin', 230, 'all'),
  interop('clients/basics', 110, CLUSTER),
  interop('clients/broker-faults', 170, 'all'),
  interop('clients/consumer-groups', 120, CLIENT),
  interop('clients/flink-spark', 150, 'all'),
  interop('clients/frameworks', 70, [...STREAMS, ...PACKAGING, 'packages/clients/schema/', 'packages/app/']),
  interop('clients/franz-go', 210, 'all'),
  interop('clients/kafkajs-suite', 5, 'all'),
  interop('clients/kafkajs-types', 10, CLIENT),
  interop('clients/share-groups', 50, BROKER),
  interop('cluster/backup', 60, [...CLUSTER, 'packages/clients/backup/']),
  interop('cluster/controller-failover', 80, BROKER),
  interop('cluster/dead-broker', 70, BROKER),
  interop('cluster/failover', 80, CLUSTER),
  interop('cluster/mirror', 150, CLUSTER),
  interop('cluster/mixed-quorum', 70, BROKER),
  interop('cluster/network-faults', 70, CLUSTER),
  interop('cluster/placement', 100, BROKER),
  interop('cluster/reassignment', 40, 'all'),
  interop('cluster/rebalance', 80, [...CLIENT, ...APP]),
  interop('cluster/rolling-migration', 130, BROKER),
  interop('connect/databases', 70, CONNECT),
  interop('connect/debezium', 270, 'all'),
  interop('connect/functions', 25, CONNECT),
  interop('connect/iceberg', 130, CONNECT),
  interop('connect/iceberg-spark', 70, 'all'),
  interop('connect/mirror-maker', 100, CONNECT),
  interop('connect/mongodb', 90, 'all'),
  interop('connect/mysql', 90, 'all'),
  interop('connect/mysql-tables', 70, CONNECT),
  interop('connect/mysql-values', 50, 'all'),
  interop('connect/opensearch', 50, 'all'),
  interop('connect/postgres', 90, 'all'),
  interop('connect/runtime', 80, CONNECT),
  interop('connect/sinks', 50, CONNECT),
  interop('connect/transforms', 10, CONNECT),
  interop('console/sql', 40, [
    ...APP,
    'packages/services/console/',
    'packages/services/sql-server/',
    'packages/clients/sql/',
  ]),
  interop('console/console', 690, [...CLIENT, ...APP, 'packages/services/console/']),
  interop('gateway/brokers', 40, ['packages/services/gateway/']),
  interop('gateway/browser', 30, [
    ...APP,
    'packages/services/gateway/',
    'packages/clients/web/',
    'examples/live-page/',
  ]),
  interop('gateway/karapace-rest', 5, 'all'),
  interop('gateway/mcp', 15, [...APP, 'packages/services/mcp/']),
  interop('gateway/playground', 70, [...CLUSTER, 'packages/app/playground/', 'tools/site/']),
  interop('gateway/mqtt', 20, [...CLIENT, ...APP, 'packages/services/gateway/']),
  interop('operations/admin-tools', 50, BROKER),
  interop('operations/chart', 10, ['deploy/']),
  interop('operations/image', 90, [...PACKAGING, 'deploy/']),
  interop('operations/kafka-tools', 30, [...CLIENT, ...APP]),
  interop('operations/metrics', 40, [...BROKER, ...APP, 'deploy/']),
  interop('operations/otlp', 10, [...BROKER, ...APP]),
  interop('operations/share-tools', 30, BROKER),
  interop('registry/apicurio', 20, 'all'),
  interop('registry/asyncapi', 15, REGISTRY),
  interop('registry/confluent-node', 20, 'all'),
  interop('registry/confluent-python', 50, REGISTRY),
  interop('registry/contracts', 40, REGISTRY),
  interop('registry/json-schema-suite', 5, REGISTRY),
  interop('registry/karapace', 5, 'all'),
  interop('sql/clients', 25, SQL),
  interop('sql/kills', 90, SQL),
  interop('sql/tutorials', 5, 'all'),
  interop('security/acls', 40, BROKER),
  interop('security/authentication', 70, 'all'),
  interop('security/documented-settings', 50, [...BROKER, ...APP, 'docs/security.md']),
  interop('security/ottla-client', 80, 'all'),
  interop('security/quotas', 20, BROKER),
  interop('security/tokens', 30, BROKER),
  interop('storage/directories', 490, BROKER),
  interop('storage/disk-faults', 240, BROKER),
  interop('storage/file-descriptors', 20, BROKER),
  interop('storage/kill', 110, BROKER),
  interop('storage/tiered', 120, [...BROKER, 'packages/core/object-store/']),
  interop('storage/object-store', 20, CORE),
  interop('streams/dsl', 20, STREAMS),
  interop('streams/examples', 10, [...STREAMS, 'examples/']),
  interop('streams/java-exactly-once', 180, BROKER),
  interop('streams/java-handover', 90, 'all'),
  interop('streams/kills', 110, 'all'),
  interop('streams/tools', 40, BROKER),
]
