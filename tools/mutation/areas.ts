/** The folders whose checks protect data or access, and the tests that must notice when a check is removed. */
export interface Area {
  /** The package's directory below `packages`. All other paths are relative to its `src`. */
  readonly workspace: string
  /** Each folder includes its subfolders, so a new module is covered without being listed. Default: all. */
  readonly folders?: readonly string[]
  /** Glob patterns. Default: the tests in `folders`. */
  readonly tests?: readonly string[]
  /**
   * The lowest acceptable score in percent, by glob pattern. Each comes from a measurement of exactly these modules,
   * which are mutated even if they lie outside `folders`.
   * An area without a threshold for `total` has not been measured as a whole, and its total is only reported.
   */
  readonly minScores?: Readonly<Record<string, number>>
  /** Tests several mutants in one process. A failed test must leave nothing running, as with a simulated clock. */
  readonly reusesProcess?: boolean
}

const ALL_TESTS = ['**/*.test.ts']

export const AREAS: Readonly<Record<string, Area>> = {
  raft: { workspace: 'cluster/raft', minScores: { total: 61 }, reusesProcess: true },
  'state-machine': { workspace: 'cluster/state-machine', minScores: { total: 57 }, reusesProcess: true },
  coordinators: { workspace: 'cluster/coordinator', minScores: { total: 72 }, reusesProcess: true },
  controller: { workspace: 'cluster/controller', minScores: { total: 59 }, reusesProcess: true },
  acls: {
    workspace: 'cluster/controller',
    folders: ['acls'],
    tests: ['acls/*.test.ts', '{request-checks,handlers/authorization}.test.ts'],
    minScores: { '{acls/standard-authorizer,../../../core/protocol/src/acl-index}.ts': 89 },
  },
  replication: {
    workspace: 'cluster/broker',
    folders: ['replication'],
    // The server's cluster tests execute most of this folder, so each survivor would take ten times as long with them.
    tests: ['replication/**/*.test.ts', 'fetch/follower-reads.test.ts'],
    minScores: { total: 70 },
    reusesProcess: true,
  },
  wal: { workspace: 'cluster/log', folders: ['wal'], tests: ALL_TESTS, minScores: { total: 71 }, reusesProcess: true },
  recovery: {
    workspace: 'cluster/log',
    folders: ['recovery'],
    tests: [
      '{recovery,retention}/*.test.ts',
      '{storage,manager/move-markers,segment/empty-segment,segment/message-set}.test.ts',
    ],
    minScores: { total: 75 },
    reusesProcess: true,
  },
  'recovery-decision': {
    workspace: 'cluster/log',
    folders: [],
    tests: ['recovery/decision.test.ts'],
    minScores: { 'recovery/decision.ts': 100 },
    reusesProcess: true,
  },
  producers: {
    workspace: 'cluster/log',
    folders: ['producer'],
    tests: ['append/append.test.ts', 'producer/*.test.ts'],
    minScores: { 'producer/producer-state.ts': 93 },
  },
  retention: {
    workspace: 'cluster/log',
    folders: ['retention'],
    tests: ['storage.test.ts', 'retention/*.test.ts'],
    minScores: { total: 60, 'retention/retention.ts': 92 },
    reusesProcess: true,
  },
  tiering: {
    workspace: 'cluster/tiering',
    minScores: {
      total: 55,
      '{write/{deleted-topics,deletions,retention,uploads},metadata/lineage,read/remote-replica-log}.ts': 75,
    },
  },
  mirror: {
    workspace: 'cluster/mirror',
    minScores: { total: 42, '{copy/{mirrored-partition,partition-copy},sync/{acls,promotion,switchover}}.ts': 91 },
  },
  backup: {
    workspace: 'services/backup',
    minScores: {
      total: 29,
      '{create/{partition-backup,records},restore/{partition-restore,target},archive,transactions}.ts': 85,
    },
  },
  sasl: {
    workspace: 'cluster/dispatch',
    folders: ['sasl'],
    minScores: { total: 93 },
    reusesProcess: true,
  },
  'broker-security': { workspace: 'cluster/server', folders: ['security'], minScores: { total: 66 } },
  http: {
    workspace: 'core/http',
    tests: [...ALL_TESTS, '../../../clients/service-kit/src/peer-authenticator.test.ts'],
    minScores: {
      '{auth/{authenticator,credentials,sender,session-store},quota,../../../clients/service-kit/src/peer-authenticator}.ts': 77,
    },
  },
  'http-client': { workspace: 'core/http-client', minScores: { total: 51 } },
  'single-sign-on': {
    workspace: 'app/host',
    folders: ['login/oidc', 'console'],
    minScores: { total: 48 },
    reusesProcess: true,
  },
  watermarks: { workspace: 'clients/streams', folders: ['watermarks'], minScores: { total: 52 } },
  // The gateway's other tests start a broker, which is too slow for each mutant of the whole package.
  tokens: { workspace: 'services/gateway', folders: [], tests: ['tokens.test.ts'], minScores: { 'tokens.ts': 94 } },
  'sql-statements': {
    workspace: 'services/sql-server',
    folders: ['statements'],
    minScores: { 'statements/command-log.ts': 52 },
  },
  masking: { workspace: 'clients/schema', folders: ['masking'], minScores: { 'masking/{mask,masks}.ts': 75 } },
}
