import { LruCache, settledWithin } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { PersistentQuery } from '@ottla/sql'
import type { CommandLog } from '../statements/command-log.ts'
import { type Acls, assumedGrants, findRevoked, listAcls } from './grants.ts'

export const RECHECK_INTERVAL_MS = 2500
const TIMEOUT_MS = 30_000

/** Checks that the authors of persistent queries still have their permissions. All queries share one ACL listing. */
export class QueryAuthorizer {
  readonly #kafka: Kafka
  readonly #log: CommandLog
  /** Keyed by catalog version, so that a new query is not checked against ACLs that predate it. */
  readonly #listings: LruCache<number, Promise<Acls | null>>

  constructor(kafka: Kafka, log: CommandLog) {
    this.#kafka = kafka
    this.#log = log
    this.#listings = new LruCache({ maxSize: 1, ttl: { ms: RECHECK_INTERVAL_MS, clock: kafka.engine.world.clock } })
  }

  /** Rejects if a permission is revoked, or cannot be confirmed. */
  async authorize(query: PersistentQuery): Promise<void> {
    const entry = this.#log.queryEntries.get(query.id)
    if (entry === undefined) throw new Error('the query has been terminated')
    const grants = entry.author === '' ? [] : (entry.grants ?? assumedGrants(query, entry.author))
    if (grants.length === 0) return
    const listing = this.#listings.getOrCompute(this.#log.catalog.version, () => listAcls(this.#kafka))
    let problem: string | null = 'the permissions of its author cannot be checked, because no broker responds'
    const checked = listing.then(
      (acls) => (problem = acls && findRevoked(grants, acls)),
      (error: unknown) => (problem = `the permissions of its author cannot be checked: ${(error as Error).message}`),
    )
    await settledWithin(this.#kafka.engine.world.clock, TIMEOUT_MS, checked)
    if (problem !== null) throw new Error(problem)
  }
}
