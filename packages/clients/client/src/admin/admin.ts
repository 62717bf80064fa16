import type { Engine } from '../engine/engine.ts'
import { Acls } from './acls.ts'
import { Cluster } from './cluster.ts'
import { Configs } from './configs.ts'
import { Groups } from './groups.ts'
import { Offsets } from './offsets.ts'
import { Quotas } from './quotas.ts'
import { Replicas } from './replicas.ts'
import { Tokens } from './tokens.ts'
import { Topics } from './topics.ts'
import { Transactions } from './transactions.ts'
import { Users } from './users.ts'

/**
 * Shows and changes topics, configs, groups and so on. It uses the connections of its `Kafka`, so you do not have to close it.
 *
 * A call for several items throws a `PartialError` if one of them has failed. The error also has the results of the other items.
 * `partial(...)` returns both and does not throw.
 */
export class Admin {
  readonly topics: Topics
  readonly configs: Configs
  readonly offsets: Offsets
  readonly groups: Groups
  readonly cluster: Cluster
  readonly replicas: Replicas
  readonly transactions: Transactions
  readonly acls: Acls
  readonly quotas: Quotas
  readonly users: Users
  readonly tokens: Tokens

  constructor(engine: Engine) {
    this.topics = new Topics(engine)
    this.configs = new Configs(engine)
    this.offsets = new Offsets(engine)
    this.groups = new Groups(engine, this.offsets)
    this.cluster = new Cluster(engine)
    this.replicas = new Replicas(engine)
    this.transactions = new Transactions(engine)
    this.acls = new Acls(engine)
    this.quotas = new Quotas(engine)
    this.users = new Users(engine)
    this.tokens = new Tokens(engine)
  }
}
