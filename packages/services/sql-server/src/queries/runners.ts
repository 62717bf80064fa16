/** Each server runs each persistent query. The group of a query divides its partitions among them. */
import { backoffMs, type CpuQuota, sleep } from '@ottla/base'
import { cleanUp, type Environment, type PersistentQuery, RunningQuery } from '@ottla/sql'
import type { CommandLog } from '../statements/command-log.ts'
import type { Peers } from './peers.ts'
import { type QueryAuthorizer, RECHECK_INTERVAL_MS } from './query-authorizer.ts'
import type { StateMemory } from './state-memory.ts'

const INITIAL_BACKOFF_MS = 1000
const MAX_BACKOFF_MS = 60_000
const CLEANUP_BACKOFF_MS = 200
const MAX_PROBLEMS = 10
const MAX_MESSAGE_LENGTH = 2000

export interface RunnersOptions {
  /** Returns the server's own clients. */
  readonly environment: () => Omit<Environment, 'onProblem'>
  readonly log: CommandLog
  readonly peers: Peers
  readonly memory: StateMemory
  readonly authorizer: QueryAuthorizer
  readonly cpuOf: (principal: string) => CpuQuota | undefined
  readonly sessionTimeoutMs: number
}

class Runner {
  readonly applicationId: string
  running: RunningQuery | null = null
  /** Cleared only once the query has passed the records on which it failed. */
  error: string | null = null
  readonly problems: string[] = []
  readonly losses = { late: 0, skipped: 0 }
  readonly #options: RunnersOptions
  readonly #ended: Promise<void>
  #isStopped = false
  #wake = (): void => {}

  constructor(query: PersistentQuery, options: RunnersOptions) {
    this.#options = options
    this.applicationId = query.applicationId
    this.#ended = this.#keepRunning(query)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#wake()
    await this.running?.close()
    await this.#ended
  }

  async #keepRunning(query: PersistentQuery): Promise<void> {
    const { clock, logger, random } = this.#options.environment().kafka.engine.world
    for (let failures = 0; !this.#isStopped; ) {
      try {
        await this.#run(query)
      } catch (error) {
        if (this.#isStopped) return
        failures = this.error === null ? 0 : failures + 1
        this.error = (error as Error).message.slice(0, MAX_MESSAGE_LENGTH)
        const delayMs = Math.round(backoffMs(failures, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS, random))
        logger.log('error', 'a query has failed and will be restarted', {
          query: query.id,
          reason: this.error,
          delayMs,
        })
        await new Promise<void>((resolve) => {
          const timer = clock.schedule(delayMs, resolve)
          this.#wake = () => {
            timer.cancel()
            resolve()
          }
        })
      }
    }
  }

  async #run(query: PersistentQuery): Promise<void> {
    const { environment, peers, sessionTimeoutMs, authorizer, cpuOf, log } = this.#options
    await authorizer.authorize(query)
    const principal = log.queryEntries.get(query.id)?.principal ?? ''
    const cpu = cpuOf(principal)
    using state = this.#options.memory.open(principal)
    const onProblem: Environment['onProblem'] = (message, loss) => {
      if (loss !== undefined) this.losses[loss]++
      if (this.problems.push(message.slice(0, MAX_MESSAGE_LENGTH)) > MAX_PROBLEMS) this.problems.shift()
    }
    // Kept short, because a dead server's open transaction blocks consumers of the results.
    const transactionTimeoutMs = sessionTimeoutMs + (query.commitIntervalMs ?? 0)
    await peers.announce()
    const running = await RunningQuery.open(
      query,
      { ...environment(), onProblem, cpu },
      {
        sessionTimeoutMs,
        transactionTimeoutMs,
        onStateChange: state.resize,
        mayProcess: () => {
          state.check()
          return cpu?.isExceeded !== true
        },
        applicationServer: peers.address,
        askServer: (to, path) => peers.queryPeer(to, query.id, path),
      },
    )
    if (this.#isStopped) return
    this.running = running
    const ended = new AbortController()
    const watchPermissions = async (): Promise<void> => {
      while (!ended.signal.aborted) {
        await authorizer.authorize(query)
        await sleep(environment().kafka.engine.world.clock, RECHECK_INTERVAL_MS, ended.signal)
      }
    }
    try {
      const recover = async (): Promise<void> => {
        if (this.error !== null && (await running.caughtUp())) this.error = null
      }
      await Promise.race([Promise.all([running.run(), recover()]), watchPermissions()])
    } finally {
      ended.abort()
      this.running = null
      await running.close()
    }
  }
}

export class Runners {
  readonly #options: RunnersOptions
  readonly #runners = new Map<string, Runner>()
  readonly #stopping = new Set<Promise<void>>()
  #isClosed = false

  constructor(options: RunnersOptions) {
    this.#options = options
  }

  /** Starts and stops queries to match the catalog. */
  reconcile(): void {
    const queries = this.#isClosed ? new Map<string, PersistentQuery>() : this.#options.log.catalog.queries
    for (const [id, runner] of this.#runners) {
      // After a truncation of the command log, the same id can belong to another query.
      if (queries.get(id)?.applicationId === runner.applicationId) continue
      this.#runners.delete(id)
      const stopping: Promise<void> = runner
        .stop()
        .catch(() => {})
        .then(() => void this.#stopping.delete(stopping))
      this.#stopping.add(stopping)
    }
    for (const [id, query] of queries)
      if (!this.#runners.has(id)) this.#runners.set(id, new Runner(query, this.#options))
  }

  stateOf(id: string): Readonly<Pick<Runner, 'running' | 'error' | 'problems' | 'losses'>> {
    return this.#runners.get(id) ?? { running: null, error: null, problems: [], losses: { late: 0, skipped: 0 } }
  }

  /**
   * Deletes the state of terminated queries. This fails until every server has stopped them, so it retries for
   * `timeoutMs`, and again before the next change.
   */
  async cleanUp(timeoutMs: number): Promise<void> {
    const { environment, log } = this.#options
    const { kafka } = environment()
    const { clock, logger } = kafka.engine.world
    const end = clock.monotonic() + timeoutMs
    await Promise.all(this.#stopping)
    for (const applicationId of log.leftovers) {
      while (log.leftovers.has(applicationId) && !this.#isClosed) {
        try {
          await cleanUp(kafka, applicationId)
          await log.noteCleaned(applicationId)
        } catch (error) {
          if (clock.monotonic() >= end) {
            logger.log('warn', 'the state of an ended query is not deleted yet', {
              applicationId,
              error: String(error),
            })
            break
          }
          await sleep(clock, CLEANUP_BACKOFF_MS)
        }
      }
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.reconcile()
    await Promise.all(this.#stopping)
  }
}
