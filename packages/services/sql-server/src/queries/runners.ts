/** Each server runs each persistent query. The group of a query divides its partitions among them. */

import { isDeepStrictEqual } from 'node:util'
import { backoffMs, type Clock, type CpuQuota, coalescedMs, type Logger, type Random, sleep } from '@ottla/base'
import { KafkaError } from '@ottla/client'
import { describePendingRebuild, ManifestStore } from '@ottla/platform'
import {
  cleanUp,
  type Environment,
  InexactStateError,
  type Loss,
  type PersistentQuery,
  RebuildRequiredError,
  RunningQuery,
  StoppedAtRecordError,
  storeQuery,
  type TaskPool,
} from '@ottla/sql'
import type { CommandLog } from '../statements/command-log.ts'
import type { Peers } from './peers.ts'
import { type QueryAuthorizer, RECHECK_INTERVAL_MS } from './query-authorizer.ts'
import type { StateAccount, StateBudget } from './state-budget.ts'
import type { StateDirectory } from './state-directory.ts'

const INITIAL_BACKOFF_MS = 1000
const MAX_BACKOFF_MS = 60_000
/** For a query that waits for a restore or a rebuild, after which it should start soon. */
const MAX_HELD_BACKOFF_MS = 3000
const MANIFEST_TIMEOUT_MS = 2000
const CLEANUP_BACKOFF_MS = 200
const STATE_CHECK_INTERVAL_MS = 1000
const MAX_PROBLEMS = 10
const NO_LOSSES = { late: 0, skipped: 0, unmatched: 0, rounded: 0, failed: 0 } as const
const MAX_MESSAGE_LENGTH = 2000

export interface RunnersOptions {
  /** Returns the server's own clients. */
  readonly environment: () => Omit<Environment, 'onProblem'>
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  readonly log: CommandLog
  readonly peers: Peers
  readonly memory: StateBudget
  readonly disk: StateBudget
  /** null: all state is in memory. */
  readonly directory: StateDirectory | null
  readonly numStandbyReplicas: number
  readonly taskPool: TaskPool
  readonly authorizer: QueryAuthorizer
  readonly cpuOf: (principal: string) => CpuQuota | undefined
  readonly sessionTimeoutMs: number
}

interface Accounts {
  readonly memory: StateAccount
  readonly disk: StateAccount
}

/** False if a server must restart the query to get from one to the other. */
export function isSameVersion(left: PersistentQuery, right: PersistentQuery | undefined): boolean {
  return left === right || isDeepStrictEqual({ isPaused: false, ...left }, { isPaused: false, ...right })
}

class Runner {
  readonly query: PersistentQuery
  readonly applicationId: string
  running: RunningQuery | null = null
  /** Cleared only once the query has passed the records on which it failed. */
  error: string | null = null
  /** Whether `error` needs a user's decision, unlike the failure of a broker. */
  needsDecision = false
  /** Whether `error` is the `inexact` entry of its manifest, which a rebuild removes. */
  awaitsRebuild = false
  /** Whether its last attempt to start has found a rebuild in progress. */
  isHeld = false
  readonly problems: string[]
  readonly losses: Record<Loss, number>
  readonly #options: RunnersOptions
  readonly #ended: Promise<void>
  #lastAccounts: Accounts | undefined
  #isStopped = false
  #wake = (): void => {}

  /**
   * `predecessor` resolves when an earlier query with the same application id has released its files. The counters of
   * `replaced`, an earlier version of this query, continue.
   */
  constructor(
    query: PersistentQuery,
    options: RunnersOptions,
    predecessor: Promise<void> | undefined,
    replaced?: Runner,
  ) {
    this.query = query
    this.problems = replaced?.problems ?? []
    this.losses = replaced?.losses ?? { ...NO_LOSSES }
    this.#options = options
    this.applicationId = query.applicationId
    this.#ended = Promise.resolve(predecessor).then(() => this.#keepRunning(query))
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#wake()
    await this.running?.close()
    await this.#ended
  }

  async #keepRunning(query: PersistentQuery): Promise<void> {
    const { clock, logger, random } = this.#options
    for (let failures = 0; !this.#isStopped;) {
      try {
        await this.#runWithinLimits(query)
      } catch (error) {
        if (this.#isStopped) return
        failures = this.error === null ? 0 : failures + 1
        const reason = (error as Error).message.slice(0, MAX_MESSAGE_LENGTH)
        const isInexact = error instanceof InexactStateError
        const isHeld = isInexact || (error instanceof KafkaError && error.code === 'POLICY_VIOLATION')
        const maxDelayMs = isHeld ? MAX_HELD_BACKOFF_MS : MAX_BACKOFF_MS
        const delayMs = Math.round(backoffMs(failures, INITIAL_BACKOFF_MS, maxDelayMs, random))
        if (!isHeld || reason !== this.error) {
          logger.log('error', 'a query failed and will be restarted', { query: query.id, reason, delayMs })
        }
        this.error = reason
        this.awaitsRebuild = error instanceof RebuildRequiredError
        this.needsDecision = isInexact || error instanceof StoppedAtRecordError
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

  async #runWithinLimits(query: PersistentQuery): Promise<void> {
    const principal = this.#options.log.queryEntries.get(query.id)?.principal ?? ''
    using memory = this.#options.memory.open(principal, this.#lastAccounts?.memory)
    using disk = this.#options.disk.open(principal, this.#lastAccounts?.disk)
    this.#lastAccounts = { memory, disk }
    try {
      await this.#run(query, principal, this.#lastAccounts)
    } catch (error) {
      if (disk.evictedBytes > 0) await this.#options.directory?.delete(this.applicationId)
      // Streams reports an eviction during a restore as a store that does not match its changelog.
      memory.check()
      throw error
    }
  }

  /** Rejects when the query is evicted, even if it is idle or has only standby tasks. */
  async #watchState({ memory, disk }: Accounts, signal: AbortSignal): Promise<void> {
    for (let charged = 0; !signal.aborted;) {
      const bytes = this.running?.streams.diskBytes ?? 0
      disk.resize(bytes - charged)
      charged = bytes
      disk.check()
      memory.check()
      await sleep(this.#options.clock, coalescedMs(this.#options.clock, STATE_CHECK_INTERVAL_MS), signal)
    }
  }

  async #beforeStart(onProblem: Environment['onProblem']): Promise<void> {
    const { kafka } = this.#options.environment()
    await storeQuery(kafka, this.query, onProblem)
    this.isHeld = (await new ManifestStore(kafka, this.applicationId).read()).rebuild !== null
  }

  async #run(query: PersistentQuery, principal: string, accounts: Accounts): Promise<void> {
    const { environment, peers, sessionTimeoutMs, authorizer, cpuOf, directory, numStandbyReplicas } = this.#options
    await authorizer.authorize(query)
    const cpu = cpuOf(principal)
    const onProblem: Environment['onProblem'] = (message, loss) => {
      if (loss !== undefined) this.losses[loss]++
      // A join that serves as a filter would otherwise displace all other problems.
      if (loss === 'unmatched' && this.problems.includes(message)) return
      if (this.problems.push(message.slice(0, MAX_MESSAGE_LENGTH)) > MAX_PROBLEMS) this.problems.shift()
    }
    // Kept short, because a dead server's open transaction blocks consumers of the results.
    const transactionTimeoutMs = sessionTimeoutMs + (query.commitIntervalMs ?? 0)
    await peers.announce()
    // The server's registry login may change contracts that the author may not.
    const autoRegister = this.#options.log.queryEntries.get(query.id)?.author === ''
    const running = await RunningQuery.open(
      query,
      {
        ...environment(),
        onProblem,
        cpu,
        autoRegister,
        schemaAccess: authorizer.schemaAccess(query),
        currentCatalog: () => this.#options.log.catalog,
      },
      {
        sessionTimeoutMs,
        transactionTimeoutMs,
        numStandbyReplicas,
        taskPool: this.#options.taskPool,
        ...(directory && { stateDir: directory.pathOf(query.applicationId) }),
        onStateChange: accounts.memory.resize,
        beforeStart: () => this.#beforeStart(onProblem),
        mayProcess: () => {
          accounts.memory.check()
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
        await sleep(this.#options.clock, RECHECK_INTERVAL_MS, ended.signal)
      }
    }
    try {
      const recover = async (): Promise<void> => {
        if (this.error !== null && (query.isPaused === true || (await running.caughtUp()))) this.error = null
      }
      await Promise.race([
        Promise.all([running.run(), recover()]),
        watchPermissions(),
        this.#watchState(accounts, ended.signal),
      ])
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
  /** By application id. */
  readonly #stopping = new Map<string, Promise<void>>()
  #isClosed = false

  constructor(options: RunnersOptions) {
    this.#options = options
  }

  /** Starts and stops queries to match the catalog. */
  reconcile(): void {
    const queries = this.#isClosed ? new Map<string, PersistentQuery>() : this.#options.log.catalog.queries
    for (const [id, runner] of this.#runners) {
      const query = queries.get(id)
      // Whoever replaces or resumes a failed query has probably removed the cause, and should not await the backoff.
      if (runner.error === null ? isSameVersion(runner.query, query) : runner.query === query) continue
      this.#runners.delete(id)
      this.#retire(runner.applicationId, runner)
      // After a truncation of the command log, the same id can belong to another query.
      if (query?.applicationId === runner.applicationId) {
        this.#runners.set(id, new Runner(query, this.#options, this.#stopping.get(query.applicationId), runner))
      }
    }
    for (const [id, query] of queries) {
      if (!this.#runners.has(id)) {
        this.#runners.set(id, new Runner(query, this.#options, this.#stopping.get(query.applicationId)))
      }
    }
  }

  /** Deletes the files of queries that ended while this server was down. */
  async deleteOrphanedState(): Promise<void> {
    for (const id of (await this.#options.directory?.applicationIds()) ?? []) {
      const isRunning = [...this.#runners.values()].some(({ applicationId }) => applicationId === id)
      if (!isRunning && !this.#stopping.has(id)) this.#retire(id, null)
    }
  }

  /** Stops a runner, and deletes its files if the query has ended rather than the server. */
  #retire(applicationId: string, runner: Runner | null): void {
    const { directory, log } = this.#options
    const hasEnded =
      !this.#isClosed && ![...log.catalog.queries.values()].some((query) => query.applicationId === applicationId)
    const retire = async (): Promise<void> => {
      await runner?.stop().catch(() => {})
      if (hasEnded) await directory?.delete(applicationId)
    }
    const stopping: Promise<void> = retire()
      .catch((error: unknown) => {
        const { logger } = this.#options
        logger.log('warn', 'failed to delete the files of a terminated query', { applicationId, error: String(error) })
      })
      .then(() => {
        if (this.#stopping.get(applicationId) === stopping) this.#stopping.delete(applicationId)
      })
    this.#stopping.set(applicationId, stopping)
  }

  stateOf(id: string): Readonly<Pick<Runner, 'running' | 'error' | 'problems' | 'losses'>> {
    return this.#runners.get(id) ?? { running: null, error: null, problems: [], losses: NO_LOSSES }
  }

  /**
   * By query id, what the manifests say instead of a runner's `error`: that it waits for a rebuild to finish, or null
   * if it has had the rebuild for which it asks. It keeps that error until it catches up.
   */
  async fetchRebuildErrors(): Promise<Map<string, string | null>> {
    const { kafka } = this.#options.environment()
    const errors = new Map<string, string | null>()
    for (const [id, { applicationId, error, awaitsRebuild, isHeld }] of this.#runners) {
      const asksForRebuild = error !== null && awaitsRebuild
      if (!asksForRebuild && !isHeld) continue
      // The list of queries is needed most during an outage, so the error then stands.
      const store = new ManifestStore(kafka, applicationId)
      const entries = await store.read({ totalTimeoutMs: MANIFEST_TIMEOUT_MS }).catch(() => null)
      if (entries === null) break
      if (entries.rebuild !== null) errors.set(id, describePendingRebuild(id, entries.rebuild))
      else if (asksForRebuild && entries.inexact === null) errors.set(id, null)
    }
    return errors
  }

  /** True if a query that writes `topic`, directly or through others, has stopped at a record or awaits a rebuild. */
  isIncomplete(topic: string): boolean {
    const topics = new Set([topic])
    // The iteration also visits the topics that it adds.
    for (const written of topics) {
      for (const { query, error, needsDecision } of this.#runners.values()) {
        if (query.sink.topic !== written) continue
        if (error !== null && needsDecision) return true
        for (const source of query.sources) topics.add(source.topic)
      }
    }
    return false
  }

  /**
   * Deletes the state of terminated queries. This fails until every server has stopped them, so it retries for
   * `timeoutMs`, and again before the next change.
   */
  async cleanUp(timeoutMs: number): Promise<void> {
    const { environment, log } = this.#options
    const { kafka } = environment()
    const { clock, logger } = this.#options
    const end = clock.monotonic() + timeoutMs
    await Promise.all(this.#stopping.values())
    for (const applicationId of log.leftovers) {
      while (log.leftovers.has(applicationId) && !this.#isClosed) {
        try {
          await cleanUp(kafka, applicationId)
          await log.noteCleaned(applicationId)
        } catch (error) {
          if (clock.monotonic() >= end) {
            logger.log('warn', 'failed to delete the state of a terminated query', {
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
    await Promise.all(this.#stopping.values())
  }
}
