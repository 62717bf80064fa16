/** The transient queries of a server. They run with their callers' permissions. */

import { randomUuid, sleep } from '@ottla/base'
import { KafkaError } from '@ottla/client'
import type { Quota } from '@ottla/http/light'
import {
  type Catalog,
  type JsonObject,
  type Progress,
  Query,
  type ResultMetadata,
  runPullQuery,
  SqlError,
  type Statement,
  type TableSnapshot,
} from '@ottla/sql'
import type { Call } from '../call.ts'
import { ServerError } from '../errors.ts'
import { concurrencyQuota, type Limits } from '../limits.ts'
import { catalogFor, namesIn } from '../statements/names.ts'
import { Rights } from '../statements/rights.ts'
import { auditRead } from './read-audit.ts'

type Select = Extract<Statement, { type: 'select' }>

/** The minimum interval between snapshots of a changing table. */
const TABLE_INTERVAL_MS = 250
const MAX_TABLE_ROWS = 1000

/** Writes query results in one response format. */
export interface Output {
  readonly begin: (queryId: string, metadata: ResultMetadata, ends: boolean) => Promise<void>
  readonly rows: (rows: readonly JsonObject[]) => Promise<void>
  /** If it is missing, `rows` gets each change of a table. */
  readonly table?: (snapshot: TableSnapshot) => Promise<void>
  readonly caughtUp?: (progress: Progress) => Promise<void>
  readonly note?: (message: string) => void
  /** `isAtLimit` is true if an unbounded query has ended. */
  readonly end: (isAtLimit: boolean) => Promise<void>
}

interface ActiveQuery {
  readonly user: string
  readonly stop: AbortController
  bytes: number
}

export class TransientQueries {
  readonly #limits: Limits
  readonly #quota: Quota
  readonly #running = new Map<string, ActiveQuery>()
  #bytes = 0

  constructor(limits: Limits) {
    this.#limits = limits
    this.#quota = concurrencyQuota('running queries', limits)
  }

  /** Throws ServerError unless the user has such a query on this server. */
  close(queryId: string, user: string): void {
    const running = this.#running.get(queryId)
    if (running?.user !== user) {
      throw new ServerError(40_000, `query ${queryId.slice(0, 100)} not found among your queries on this server`)
    }
    running.stop.abort(null)
  }

  async run(statement: Select, given: Call, output: Output): Promise<void> {
    using _permit = { [Symbol.dispose]: this.#quota.acquire(given.caller) }
    const queryId = `transient_${randomUuid(given.caller.random)}`
    const running: ActiveQuery = { user: given.author, stop: new AbortController(), bytes: 0 }
    const signal = AbortSignal.any([given.signal, running.stop.signal])
    const call = { ...given, signal, environment: { ...given.environment, ...notesFor(output) } }
    this.#running.set(queryId, running)
    try {
      const catalog = await catalogFor(namesIn(statement), call)
      refuseIncompleteSources(statement, catalog, call)
      const found = await pullFromStore(statement, catalog, call)
      if (found !== null) {
        await output.begin(queryId, found, true)
        await output.rows(found.rows)
        return await output.end(false)
      }
      const query = await Query.open(statement, catalog, call.environment, {
        allChanges: output.table === undefined,
        onMemory: (bytes) => this.#trackMemory(running, bytes),
      })
      if (!query.ends && query.table !== null && output.table === undefined) {
        throw new SqlError('the server does not support ORDER BY with EMIT CHANGES, because rows cannot be retracted')
      }
      await output.begin(queryId, query, query.ends)
      await send(query, call, output)
      if (signal.aborted && signal.reason !== null) throw signal.reason
      await output.end(!query.ends && !signal.aborted)
    } finally {
      this.#running.delete(queryId)
      this.#bytes -= running.bytes
    }
  }

  #trackMemory(running: ActiveQuery, bytes: number): void {
    const { queryBytes, allQueriesBytes } = this.#limits
    if (!running.stop.signal.aborted) {
      this.#bytes += bytes - running.bytes
      running.bytes = bytes
    }
    if (bytes > queryBytes) {
      this.#evict(running, `the query exceeded its memory limit of ${queryBytes} bytes`)
    } else if (this.#bytes > allQueriesBytes) {
      const largest = [...this.#running.values()].reduce((heaviest, other) =>
        other.bytes > heaviest.bytes ? other : heaviest,
      )
      this.#evict(largest, "the server's query memory is exhausted, and this query uses the most")
    }
    if (running.stop.signal.reason instanceof SqlError) throw running.stop.signal.reason
  }

  #evict(running: ActiveQuery, reason: string): void {
    this.#bytes -= running.bytes
    running.bytes = 0
    running.stop.abort(new SqlError(`${reason}. Read fewer records, or make it persistent with "create table ... as"`))
  }
}

function notesFor({ note = () => {} }: Output): Pick<Call['environment'], 'onProblem' | 'onMask'> {
  const masked = new Set<string>()
  const onMask = (topic: string): void => {
    if (!masked.has(topic)) note(`The tagged fields of ${topic} are masked in this query`)
    masked.add(topic)
  }
  return { onProblem: note, onMask }
}

/** A query that ends would present the results up to the failure as the current ones. */
function refuseIncompleteSources(statement: Select, catalog: Catalog, { server }: Call): void {
  if (statement.select.emit !== null) return
  for (const name of namesIn(statement)) {
    const source = catalog.source(name)
    if (source === undefined || !server.runners.isIncomplete(source.topic)) continue
    throw new SqlError(
      `${source.name} is incomplete, because a query that it depends on has stopped. "show queries" gives the remedy. To read the existing rows, pause that query`,
    )
  }
}

/** Resolves to null if the query must read the topic. */
async function pullFromStore(
  statement: Select,
  catalog: Catalog,
  { server, caller, environment }: Call,
): ReturnType<typeof runPullQuery> {
  const source = catalog.source(statement.select.from.name)
  const writer = source && catalog.ownerOf(source.name)
  if (writer === undefined || statement.select.emit !== null) return null
  const { running, error } = server.runners.stateOf(writer.id)
  if (running === null || error !== null) return null
  const rights = await Rights.of(caller.kafka, [writer.sink.topic])
  rights.authorize('READ', writer.sink.topic)
  if (caller.id !== '' && !(await auditRead(caller, writer.sink.topic))) return null
  return await runPullQuery(statement, running, environment).catch((failure: unknown) => {
    // A new query has not created its store yet.
    if (failure instanceof KafkaError && failure.code === 'UNKNOWN_TOPIC_OR_PARTITION') return null
    // The partition is being restored, or its server has died.
    if ((failure as Error).name === 'StreamsError') return null
    throw failure
  })
}

async function send(query: Query, { signal, caller }: Call, output: Output): Promise<void> {
  const { table, ends } = query
  const { clock } = caller
  let sending: Promise<void> | null = null
  let isChanged = false
  let isOver = false
  // Only the newest state of a table counts, so a slow reader does not hold up the query.
  const sendTables = async (): Promise<void> => {
    while (isChanged && !isOver) {
      isChanged = false
      const beganMs = clock.monotonic()
      const snapshot = query.snapshot(MAX_TABLE_ROWS)
      // Sorting a large table must not take most of the time.
      const pauseMs = Math.max(TABLE_INTERVAL_MS, 10 * (clock.monotonic() - beganMs))
      await output.table!(snapshot)
      await sleep(clock, pauseMs)
    }
    sending = null
  }
  const add = async (rows: readonly JsonObject[], isCaughtUp: boolean): Promise<void> => {
    if (table === null) return await output.rows(rows)
    isChanged = isCaughtUp
    if (isChanged) sending ??= sendTables()
  }
  const caughtUp = async (progress: Progress): Promise<void> => {
    if (table !== null) await (ends ? output.rows(table.rows()) : output.table!(query.snapshot(MAX_TABLE_ROWS)))
    await output.caughtUp?.(progress)
  }
  try {
    await query.run({ add, caughtUp }, signal)
  } finally {
    isOver = true
  }
}
