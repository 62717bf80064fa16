import { Quota } from '@ottla/http/light'
import { heapLimitBytes } from '@ottla/io-node'

export interface Limits {
  /** Persistent queries of all servers together. */
  readonly persistentQueries: number
  /** Declared streams and tables. */
  readonly sources: number
  /** Running `select`s on this server. Other requests have the same limit, and count separately. */
  readonly queries: number
  readonly queriesPerUser: number
  /** The memory for the state of one `select`, in bytes. */
  readonly queryBytes: number
  /** The total for all `select`s. When it is exceeded, the largest query is aborted. */
  readonly allQueriesBytes: number
  /** The in-memory state of all persistent queries on this server, in bytes. */
  readonly stateBytes: number
  /** Their state on disk, in bytes. */
  readonly stateDiskBytes: number
  /** A client is disconnected if it reads nothing for this long, or takes this long to send its request. */
  readonly clientTimeoutMs: number
}

const MIB = 1024 * 1024

export const DEFAULT_LIMITS: Limits = {
  persistentQueries: 100,
  sources: 2000,
  queries: 100,
  queriesPerUser: 20,
  queryBytes: 128 * MIB,
  allQueriesBytes: 512 * MIB,
  stateBytes: Math.min(1024 * MIB, Math.floor(heapLimitBytes() / 4)),
  stateDiskBytes: 32 * 1024 * MIB,
  clientTimeoutMs: 30_000,
}

export function concurrencyQuota(resource: string, { queries, queriesPerUser }: Limits): Quota {
  return new Quota({ resource, capacity: queries, perPrincipal: queriesPerUser, exhaustedStatus: 429 })
}
