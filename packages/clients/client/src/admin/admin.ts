import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import { Acls } from './acls.ts'
import { Cluster } from './cluster.ts'
import { Configs } from './configs.ts'
import { DeadLetters } from './dead-letters.ts'
import { Groups } from './groups.ts'
import { Offsets } from './offsets.ts'
import { Quotas } from './quotas.ts'
import { Replicas } from './replicas.ts'
import { Tokens } from './tokens.ts'
import { Topics } from './topics.ts'
import { Transactions } from './transactions.ts'
import { Users } from './users.ts'

/**
 * Reads and changes the topics, groups and settings of a cluster. `kafka.admin()` returns it.
 *
 * Every call retries for `totalTimeoutMs`, and can then reject with a KafkaError such as REQUEST_TIMED_OUT or
 * NETWORK_EXCEPTION. UNSUPPORTED_VERSION means that the brokers are too old for the call. Each method names its further
 * errors. PartialError is a KafkaError for single items. A topic name in a selection of partitions must exist, or the
 * whole call fails with UNKNOWN_TOPIC_OR_PARTITION.
 */
export class Admin {
  readonly topics: Topics
  readonly configs: Configs
  readonly offsets: Offsets
  readonly groups: Groups
  readonly deadLetters: DeadLetters
  readonly cluster: Cluster
  readonly replicas: Replicas
  readonly transactions: Transactions
  readonly acls: Acls
  readonly quotas: Quotas
  readonly users: Users
  readonly tokens: Tokens

  /** @internal For JavaScript programs, which would otherwise fail on `undefined`. */
  get mirrors(): never {
    throw new KafkaError(
      'INVALID_ARGUMENT',
      "`admin.mirrors` has moved. Use `new Mirrors(kafka)` from 'ottla/mirroring'",
    )
  }

  /** @internal */
  constructor(engine: Engine) {
    this.topics = new Topics(engine)
    this.configs = new Configs(engine)
    this.offsets = new Offsets(engine)
    this.groups = new Groups(engine, this.offsets)
    this.deadLetters = new DeadLetters(engine, this.groups)
    this.cluster = new Cluster(engine)
    this.replicas = new Replicas(engine)
    this.transactions = new Transactions(engine)
    this.acls = new Acls(engine)
    this.quotas = new Quotas(engine)
    this.users = new Users(engine)
    this.tokens = new Tokens(engine)
  }
}
