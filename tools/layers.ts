/**
 * Defines which package may import which. Imports only go down. If you change this table, give the reason in
 * docs/design/foundations.md in the same commit. `tidy` checks all imports and every package.json against it.
 */
export interface Layer {
  readonly level: number
  /** Packages of the workspace that it may import. */
  readonly imports: readonly string[]
  /**
   * True if the package can run in the simulator. Then it must not use Node modules, the process, timers, the wall
   * clock, or its own random numbers.
   */
  readonly pure: boolean
  /** Packages that only its tests may import, for example to start a real node. */
  readonly tests?: readonly string[]
  /** Files that other packages may import besides its index. Its package.json must export them. */
  readonly entryPoints?: readonly string[]
}

const below = (...names: string[]): readonly string[] => names

/** The parts of a node: all packages that a broker may import, and the broker. */
const nodeParts: readonly string[] = below(
  'base',
  'protocol',
  'net',
  'log',
  'state-machine',
  'raft',
  'metadata',
  'dispatch',
  'controller',
  'coordinator',
  'broker',
)

export const layers: Readonly<Record<string, Layer>> = {
  base: {
    level: 0,
    pure: true,
    imports: [],
    entryPoints: ['/arrays', '/config-def', '/dates', '/escape', '/pattern', '/similar', '/system-topics', '/units'],
  },
  protocol: { level: 1, pure: true, imports: below('base') },
  'io-sim': { level: 1, pure: true, imports: below('base', 'protocol'), entryPoints: ['/testing'] },
  schema: {
    level: 2,
    pure: true,
    imports: below('base', 'http-client', 'object-store'),
    entryPoints: ['/avro', '/connect-schema', '/frame', '/schemaless', '/serdes', '/stored-check', '/type-mapping'],
  },
  http: { level: 1, pure: false, imports: below('base'), entryPoints: ['/auth', '/light'] },
  'http-client': { level: 1, pure: false, imports: below('base') },
  'object-store': {
    level: 1,
    pure: false,
    imports: below('base', 'http-client'),
    entryPoints: ['/aws', '/msk-signer'],
  },
  net: { level: 2, pure: true, imports: below('base', 'protocol'), tests: below('io-node') },
  // Brokers and clients share the real clock and network. The disk has its own entry point, because a client must not
  // need its native package.
  'io-node': {
    level: 2,
    pure: false,
    imports: below('base'),
    tests: below('net'),
    entryPoints: ['/config-providers', '/config-resolver', '/disk', '/key-stores', '/test-support', '/text-files'],
  },
  log: { level: 2, pure: true, imports: below('base', 'protocol'), entryPoints: ['/simulation'] },
  'streams-state': { level: 3, pure: false, imports: below('base', 'io-node') },
  'state-machine': { level: 2, pure: true, imports: below('base'), entryPoints: ['/testing'] },
  raft: {
    level: 3,
    pure: true,
    imports: below('base', 'protocol', 'net', 'log', 'state-machine'),
    entryPoints: ['/simulation'],
  },
  metadata: { level: 3, pure: true, imports: below('base', 'protocol') },
  // Pure except for its default: `new Kafka()` without a world uses the one of `io-node`.
  client: {
    level: 3,
    pure: true,
    imports: below('base', 'http-client', 'protocol', 'net', 'io-node'),
    tests: below('testing'),
    entryPoints: [
      '/connect-rest',
      '/dead-letter-headers',
      '/internal',
      '/kafkajs',
      '/ledger-handover',
      '/log-position',
      '/moves',
      '/test-support',
      '/windowed-key',
    ],
  },
  dispatch: { level: 3, pure: true, imports: below('base', 'protocol', 'net'), tests: below('io-node') },
  // The entry points load all schema formats, which would slow the start of every command that imports the index.
  platform: {
    level: 4,
    pure: true,
    imports: below('base', 'protocol', 'client', 'schema'),
    tests: below('testing'),
    entryPoints: [
      '/access-names',
      '/capture-time',
      '/copy-check',
      '/erasure',
      '/hosted-topic',
      '/manifest',
      '/scan-sample',
      '/stale-rows',
      '/table-backlog',
    ],
  },
  'service-kit': {
    level: 4,
    pure: false,
    imports: below('base', 'http', 'protocol', 'client', 'schema', 'net'),
    tests: below('host'),
  },
  // The console needs only what a client can know, so it works with every Kafka cluster.
  console: {
    level: 5,
    pure: false,
    imports: below('base', 'http-client', 'http', 'protocol', 'schema', 'client', 'service-kit', 'sql', 'platform'),
    tests: below('testing', 'server', 'host'),
    entryPoints: ['/recorders', '/streams-reports', '/test-support'],
  },
  // Streams programs are clients: they work with every Kafka cluster. Pure except for the directory of the state,
  // threads, and queries over HTTP.
  streams: {
    level: 4,
    pure: true,
    imports: below('base', 'http-client', 'http', 'protocol', 'client', 'platform', 'streams-state'),
    tests: below('testing'),
    entryPoints: ['/testing'],
  },
  // A backup is made and restored by a client, so no broker reads a URL. `metadata` has the names of the configs.
  backup: {
    level: 4,
    pure: true,
    imports: below('base', 'protocol', 'client', 'metadata', 'platform', 'schema'),
    tests: below('server', 'streams', 'testing'),
  },
  // The registry needs only a client, so it works with every Kafka cluster.
  registry: {
    level: 4,
    pure: false,
    imports: below('base', 'http-client', 'http', 'client', 'schema', 'service-kit', 'platform'),
    tests: below('testing', 'streams'),
    entryPoints: ['/compatibility', '/enforcement'],
  },
  // It runs in browsers, so it imports nothing.
  web: { level: 0, pure: false, imports: [], tests: below('testing') },
  // The gateway acts as its callers, with a client for each, so it works with every Kafka cluster.
  gateway: {
    level: 4,
    pure: false,
    imports: below('base', 'http', 'protocol', 'client', 'schema', 'service-kit', 'platform'),
    tests: below('testing', 'host'),
    entryPoints: ['/graphql'],
  },
  // Connect is a client, too. Its connectors talk to databases, files and other systems.
  connect: {
    level: 4,
    pure: false,
    imports: below(
      'base',
      'http-client',
      'http',
      'io-node',
      'object-store',
      'client',
      'schema',
      'service-kit',
      'platform',
      'net',
      'protocol',
    ),
    tests: below('testing', 'io-sim'),
    entryPoints: ['/authoring', '/avro-container', '/http', '/mirror-maker'],
  },
  sql: {
    level: 5,
    pure: true,
    imports: below('base', 'http-client', 'client', 'schema', 'streams', 'platform', 'net'),
    tests: below('testing'),
    entryPoints: ['/client', '/expression', '/schema-evolution', '/vocabulary'],
  },
  // Like the gateway, it acts as its callers.
  'sql-server': {
    level: 6,
    pure: false,
    imports: below(
      'base',
      'http-client',
      'http',
      'protocol',
      'client',
      'service-kit',
      'sql',
      'io-node',
      'streams-state',
      'platform',
    ),
    tests: below('testing', 'host', 'schema'),
  },
  // Its tools call the API of the console, so they work with every Kafka cluster.
  mcp: { level: 6, pure: false, imports: below('base', 'console'), tests: below('cli', 'client', 'schema', 'testing') },
  controller: {
    level: 4,
    pure: true,
    imports: below('base', 'protocol', 'net', 'raft', 'metadata', 'state-machine', 'dispatch'),
    entryPoints: ['/simulation'],
  },
  coordinator: {
    level: 4,
    pure: true,
    imports: below('base', 'protocol', 'metadata', 'state-machine'),
    entryPoints: ['/simulation'],
  },
  broker: {
    level: 5,
    pure: true,
    imports: below(
      'base',
      'protocol',
      'net',
      'log',
      'state-machine',
      'raft',
      'metadata',
      'dispatch',
      'controller',
      'coordinator',
    ),
    entryPoints: ['/simulation', '/test-support'],
  },
  // A mirror is a client of its source, and appends to the partitions of its broker.
  mirror: {
    level: 6,
    pure: true,
    imports: below('base', 'protocol', 'log', 'metadata', 'client', 'broker', 'platform'),
    tests: below('server', 'testing'),
    entryPoints: ['/test-support'],
  },
  tiering: {
    level: 6,
    pure: true,
    imports: below('base', 'protocol', 'log', 'metadata', 'client', 'broker'),
    entryPoints: ['/test-support'],
    tests: below('backup', 'mirror', 'server', 'platform'),
  },
  server: {
    level: 6,
    pure: false,
    imports: below(...nodeParts, 'http-client', 'io-node', 'object-store', 'client', 'mirror', 'tiering'),
    tests: below('registry', 'platform'),
    entryPoints: ['/portable', '/test-support'],
  },
  // The project file needs only clients, so it works with every Kafka cluster. `metadata` has the names of the configs.
  project: {
    level: 7,
    pure: false,
    imports: below('base', 'client', 'io-node', 'metadata', 'registry', 'schema', 'platform', 'sql'),
    entryPoints: ['/acls'],
    tests: below('cli', 'testing'),
  },
  testing: {
    level: 7,
    pure: false,
    imports: below(...nodeParts, 'server', 'io-node', 'io-sim', 'registry', 'client', 'host', 'project'),
    tests: below('schema', 'platform'),
    entryPoints: ['/test-support'],
  },
  simulator: {
    level: 7,
    pure: false,
    imports: below(...nodeParts, 'client', 'io-node', 'server', 'io-sim', 'testing', 'registry'),
  },
  // The index loads the server. Commands that are only clients use the entry points.
  host: {
    level: 7,
    pure: false,
    imports: below(
      'base',
      'http-client',
      'broker',
      'client',
      'connect',
      'console',
      'dispatch',
      'gateway',
      'http',
      'io-node',
      'metadata',
      'registry',
      'server',
      'service-kit',
      'sql-server',
      'platform',
    ),
    entryPoints: ['/addresses', '/console', '/login', '/process', '/services', '/test-support'],
    tests: below('cli', 'schema', 'testing'),
  },
  cli: {
    level: 7,
    pure: false,
    imports: below(
      ...nodeParts,
      'http-client',
      'backup',
      'client',
      'connect',
      'console',
      'host',
      'io-node',
      'mcp',
      'object-store',
      'project',
      'schema',
      'server',
      'sql',
      'io-sim',
      'testing',
      'platform',
    ),
    tests: below('http', 'registry', 'streams', 'testing', 'service-kit'),
    entryPoints: ['/test-support'],
  },
  playground: {
    level: 7,
    pure: false,
    imports: below('base', 'client', 'io-node', 'io-sim', 'metadata', 'raft', 'server'),
  },
  kafkajs: { level: 7, pure: false, imports: below('client') },
  ottla: {
    level: 7,
    pure: false,
    imports: below('cli', 'testing', 'server', 'client', 'connect', 'gateway', 'schema', 'streams', 'web', 'platform'),
  },
}

/** Services share their plumbing through `http` and `service-kit`. Only these may import another service. */
export const serviceFrontEnds: Readonly<Record<string, string>> = { mcp: 'console' }

/** Packages that the tests of any package may import: the simulated world. */
export const testOnlyImports: readonly string[] = ['io-sim']

/** The packages that may import `@ottla/client/internal`, and in how many production files. Only lower these limits. */
export const clientInternalImporters: Readonly<Record<string, number>> = {
  backup: 3,
  cli: 8,
  connect: 7,
  console: 8,
  gateway: 5,
  host: 1,
  mirror: 4,
  platform: 11,
  registry: 1,
  server: 1,
  'service-kit': 2,
  sql: 1,
  'sql-server': 1,
  streams: 6,
  testing: 1,
}
