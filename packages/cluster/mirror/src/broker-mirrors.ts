/** Starts and stops the mirrors of one broker according to the cluster metadata. */
import { type MetricSample, type ScheduledTask, Scheduler } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import { RunningLink } from './running-link.ts'
import { StatusTopic } from './status-topic.ts'
import { configsOf, type MirrorWorld } from './world.ts'

const STATUS_POLL_INTERVAL_MS = 2000
const RETRY_BACKOFF_MS = 250

export class BrokerMirrors {
  readonly #world: MirrorWorld
  readonly #status: StatusTopic
  readonly #running = new Map<string, RunningLink>()
  readonly #statusLoop: ScheduledTask
  /** Replication waits for the status reports, because they identify permanently failed partitions. */
  #hasReports = false
  #failures = 0
  #isClosed = false

  constructor(world: MirrorWorld) {
    this.#world = world
    this.#status = new StatusTopic(world)
    const scheduler = new Scheduler({ clock: world.broker.clock, logger: world.logger })
    const intervalMs = (): number => (this.#failures > 0 ? RETRY_BACKOFF_MS : STATUS_POLL_INTERVAL_MS)
    this.#statusLoop = scheduler.every('mirror status', intervalMs, () => this.#pollStatus(), { initialDelayMs: 0 })
    world.broker.metrics.source(() => this.#samples())
  }

  /** Call it when the partitions have applied a metadata image. */
  update(): void {
    if (this.#isClosed || !this.#hasReports) return
    const { links, topicStates } = configsOf(this.#world)
    for (const [name, running] of this.#running) {
      const link = links.get(name)
      if (link !== undefined && running.serves(link)) continue
      running.close()
      this.#running.delete(name)
    }
    for (const [name, link] of links) {
      const running = this.#running.get(name) ?? new RunningLink(this.#world, this.#status, name, link)
      this.#running.set(name, running)
      running.update(link, topicStates)
    }
  }

  /** After this call, nothing is appended. */
  close(): void {
    this.#isClosed = true
    this.#statusLoop.cancel()
    for (const running of this.#running.values()) running.close()
    this.#running.clear()
  }

  async #pollStatus(): Promise<void> {
    try {
      if (configsOf(this.#world).links.size > 0 || !this.#hasReports) await this.#status.catchUp()
      this.#hasReports = true
      this.#failures = 0
      this.update()
      if (this.#status.isLeader) await this.#deleteOldReports()
    } catch (error) {
      const level = ++this.#failures % 20 === 0 && !this.#isClosed ? 'warn' : 'debug'
      this.#world.logger.log(level, 'failed to read the mirror status topic; retrying', { error })
    }
  }

  async #deleteOldReports(): Promise<void> {
    const isOld = (key: string): boolean =>
      ![...configsOf(this.#world).links.values()].some(({ id, previousId }) =>
        [id, previousId].includes(key.split('/')[0]),
      )
    const old = this.#status.reports.keys().filter(isOld)
    if (old.length === 0) return
    // A report may belong to a new mirror that is not in this broker's metadata yet.
    await this.#world.broker.metadata.caughtUp()
    await Promise.all(old.filter(isOld).map((key) => this.#status.write(key, null)))
    await this.#status.catchUp()
  }

  #samples(): MetricSample[] {
    const nowMs = this.#world.broker.clock.now()
    return [...this.#running.values()].flatMap((running) =>
      Array.from(Map.groupBy(running.reports(), ({ topic }) => topic)).flatMap(([topic, reports]) => {
        const lags = reports.map(({ end, sourceEnd }) => Math.max(0, (sourceEnd ?? end) - end))
        const ageOf = (atMs: number | null): number => (atMs === null ? 0 : Math.max(0, nowMs - atMs))
        const count = (targetState: string): number => reports.filter(({ state }) => state === targetState).length
        const values = {
          Lag: lags.reduce((a, b) => a + b),
          LagMs: maxOf(reports.map(({ caughtUpMs }) => ageOf(caughtUpMs))),
          MsSinceLastContact: maxOf(reports.map(({ lastContactMs }) => ageOf(lastContactMs))),
          WaitingPartitionCount: count('waiting'),
          FailedPartitionCount: count('failed'),
        }
        const id = { group: 'ottla', type: 'Mirror', tags: { mirror: running.name, topic } }
        return Object.entries(values).map(([name, value]) => ({ id: { ...id, name }, kind: 'gauge' as const, value }))
      }),
    )
  }
}
