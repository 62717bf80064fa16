/** The modules whose checks protect data or access, and the tests that must notice when a check is removed. */
export interface Area {
  /** Glob patterns, relative to the repository. */
  readonly modules: readonly string[]
  readonly tests: readonly string[]
  /** The lowest acceptable mutation score, in percent. Raise it when the tests improve. */
  readonly minScore: number
  /** Tests several mutants in one process. A failed test must leave nothing running, as with a simulated clock. */
  readonly reusesProcess?: boolean
}

/** Selects a whole folder, so that a new module is covered without being listed. */
const modulesIn = (folder: string): string[] => [`${folder}/**/*.ts`, `!${folder}/**/*.{test,test-support}.ts`]

export const AREAS: Readonly<Record<string, Area>> = {
  tiering: {
    modules: [
      'packages/cluster/tiering/src/write/{deleted-topics,deletions,retention,uploads}.ts',
      'packages/cluster/tiering/src/metadata/lineage.ts',
      'packages/cluster/tiering/src/read/remote-replica-log.ts',
    ],
    tests: ['packages/cluster/tiering/src/**/*.test.ts'],
    minScore: 75,
  },
  mirror: {
    modules: [
      'packages/cluster/mirror/src/copy/{mirrored-partition,partition-copy}.ts',
      'packages/cluster/mirror/src/sync/{acls,promotion,switchover}.ts',
    ],
    tests: ['packages/cluster/mirror/src/**/*.test.ts'],
    minScore: 91,
  },
  backup: {
    modules: [
      'packages/services/backup/src/create/{partition-backup,records}.ts',
      'packages/services/backup/src/restore/{partition-restore,target}.ts',
      'packages/services/backup/src/{archive,transactions}.ts',
    ],
    tests: ['packages/services/backup/src/**/*.test.ts'],
    minScore: 85,
  },
  acls: {
    modules: ['packages/core/protocol/src/acl-index.ts', 'packages/cluster/controller/src/acls/standard-authorizer.ts'],
    tests: ['packages/cluster/controller/src/acls/*.test.ts'],
    minScore: 89,
  },
  http: {
    modules: [
      'packages/core/http/src/auth/{authenticator,credentials,sender,session-store}.ts',
      'packages/core/http/src/quota.ts',
      'packages/clients/service-kit/src/peer-authenticator.ts',
    ],
    tests: [
      'packages/core/http/src/auth/*.test.ts',
      'packages/core/http/src/quota.test.ts',
      'packages/clients/service-kit/src/peer-authenticator.test.ts',
    ],
    minScore: 77,
  },
  sasl: {
    modules: ['packages/cluster/dispatch/src/sasl/{oauthbearer,plain,scram,session}.ts'],
    tests: ['packages/cluster/dispatch/src/sasl/*.test.ts'],
    minScore: 83,
  },
  replication: {
    modules: modulesIn('packages/cluster/broker/src/replication'),
    // The server's cluster tests execute most of this folder, so each survivor would take ten times as long with them.
    tests: [
      'packages/cluster/broker/src/replication/**/*.test.ts',
      'packages/cluster/broker/src/fetch/follower-reads.test.ts',
    ],
    minScore: 70,
    reusesProcess: true,
  },
  wal: {
    modules: modulesIn('packages/cluster/log/src/wal'),
    tests: ['packages/cluster/log/src/**/*.test.ts'],
    minScore: 71,
    reusesProcess: true,
  },
  recovery: {
    modules: modulesIn('packages/cluster/log/src/recovery'),
    tests: [
      'packages/cluster/log/src/{recovery,retention}/*.test.ts',
      'packages/cluster/log/src/{storage,manager/move-markers,segment/empty-segment,segment/message-set}.test.ts',
    ],
    minScore: 75,
    reusesProcess: true,
  },
  producers: {
    modules: ['packages/cluster/log/src/producer/producer-state.ts'],
    tests: ['packages/cluster/log/src/append/append.test.ts', 'packages/cluster/log/src/producer/*.test.ts'],
    minScore: 93,
  },
  retention: {
    modules: ['packages/cluster/log/src/retention/retention.ts'],
    tests: ['packages/cluster/log/src/storage.test.ts', 'packages/cluster/log/src/retention/retention.test.ts'],
    minScore: 92,
  },
  tokens: {
    modules: ['packages/services/gateway/src/tokens.ts'],
    tests: ['packages/services/gateway/src/tokens.test.ts'],
    minScore: 94,
  },
  'command-log': {
    modules: ['packages/services/sql-server/src/statements/command-log.ts'],
    tests: ['packages/services/sql-server/src/statements/command-log.test.ts'],
    minScore: 52,
  },
  masking: {
    modules: ['packages/clients/schema/src/masking/{mask,masks}.ts'],
    tests: ['packages/clients/schema/src/masking/{mask,masks}.test.ts'],
    minScore: 75,
  },
}
