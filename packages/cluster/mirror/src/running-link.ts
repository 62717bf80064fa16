/** One broker's part of a mirror: copying its partitions, reporting their status and, on one broker, metadata sync. */
import { type ScheduledTask, Scheduler } from '@ottla/base'
import type { Partition } from '@ottla/broker'
import { type BrokerReport, brokerReportKey, type PartitionReport, reportedName } from '@ottla/platform'
import type { MirrorLink, MirrorTopicState } from '@ottla/protocol'
import { Fetchers } from './copy/fetchers.ts'
import { MirroredPartition } from './copy/mirrored-partition.ts'
import { SwitchRecords } from './copy/switch-record.ts'
import { Source } from './source.ts'
import type { StatusTopic } from './status-topic.ts'
import { LinkSync } from './sync/link-sync.ts'
import type { MirrorWorld } from './world.ts'

/** The interval between periodic reports. State changes are polled more often and reported immediately. */
const REPORT_INTERVAL_MS = 2000
const POLL_INTERVAL_MS = 250
const SWITCH_POLL_INTERVAL_MS = 50

export class RunningLink {
  readonly name: string
  readonly #world: MirrorWorld
  readonly #status: StatusTopic
  readonly #source: Source
  readonly #fetchers: Fetchers
  readonly #reporting: ScheduledTask
  readonly #finalReports = new Map<string, PartitionReport>()
  readonly #switchRecords: SwitchRecords
  #link: MirrorLink
  #topicStates: ReadonlyMap<string, MirrorTopicState> = new Map()
  #partitions = new Map<Partition, MirroredPartition>()
  #sync: LinkSync | null = null
  #lastReport = { summary: '', atMs: -Infinity }

  constructor(world: MirrorWorld, status: StatusTopic, name: string, link: MirrorLink) {
    const { clock } = world.broker
    this.name = name
    this.#world = world
    this.#status = status
    this.#link = link
    this.#switchRecords = new SwitchRecords(world, status)
    this.#source = new Source(world, link)
    this.#fetchers = new Fetchers(clock, world.logger, this.#source)
    this.#reporting = new Scheduler({ clock, logger: world.logger }).every(
      'mirror report',
      () => this.#pollIntervalMs(),
      () => this.#report(),
      { initialDelayMs: 0 },
    )
  }

  /** False if the link's connection settings changed, or the mirror was recreated under the same name. */
  serves({ id, from, configFile }: MirrorLink): boolean {
    return id === this.#link.id && from === this.#link.from && configFile === this.#link.configFile
  }

  reports(): PartitionReport[] {
    return [...this.#partitions.values()].filter(({ isLeader }) => isLeader).map((partition) => partition.report())
  }

  /**
   * Call it after each metadata image. `link` and `topicStates` are from the image that the partitions have applied.
   */
  update(link: MirrorLink, topicStates: ReadonlyMap<string, MirrorTopicState>): void {
    const isNewDesiredState = link.order !== this.#link.order
    this.#link = link
    this.#topicStates = topicStates
    const active = [...topicStates].filter(
      ([, topicState]) => topicState.linkId === link.id && topicState.writableTopicId === undefined,
    )
    const total = this.#updatePartitions(active)
    this.#updateSwitchRecords()
    this.#fetchers.bytesPerSecond =
      ((link.bytesPerSecond ?? Infinity) * Math.max(1, this.#partitions.size)) / Math.max(1, total)
    this.#fetchers.assign([...this.#partitions.values()])
    // Stopping must not wait for a request to an unreachable source.
    if (link.order === 'stopping') this.#source.close()
    if (!this.#status.isLeader || isNewDesiredState) {
      this.#sync?.close()
      this.#sync = null
    }
    if (this.#status.isLeader) this.#sync ??= new LinkSync(this.#world, this.#status, this.#source, this.name, link)
    this.#reporting.wake()
  }

  close(): void {
    for (const mirrored of this.#partitions.values()) mirrored.order = 'paused'
    this.#partitions.clear()
    this.#fetchers.close()
    this.#reporting.cancel()
    this.#sync?.close()
    this.#source.close()
  }

  /** Returns the number of partitions on all brokers. */
  #updatePartitions(topicStates: readonly (readonly [string, MirrorTopicState])[]): number {
    const { id, metadata, replicas } = this.#world.broker
    const { order } = this.#link
    const next = new Map<Partition, MirroredPartition>()
    let reported: Map<string, PartitionReport> | undefined
    let total = 0
    for (const [name, topicState] of topicStates) {
      const topic = metadata.image.topics.topic(name)
      total += topic?.partitions.size ?? 0
      for (const [index, { leader, leaderEpoch }] of topic?.partitions ?? []) {
        const partition = replicas.get(topic!.id, index)
        // The partition may be ahead of the image. Then an earlier leader may have reported a stop already.
        if (leader !== id || partition?.log == null || partition.leaderEpoch !== leaderEpoch) continue
        let mirrored = this.#partitions.get(partition)
        if (mirrored?.leaderEpoch !== leaderEpoch) {
          reported ??= this.#status.reports.ofPartitions(this.#link.id)
          const previousReport = mirrored?.report() ?? reported.get(reportedName(topic!.id, index))
          mirrored = new MirroredPartition(this.#world, partition, topicState, order, previousReport)
        }
        next.set(partition, Object.assign(mirrored, { topicState, order }))
      }
    }
    for (const [partition, mirrored] of this.#partitions) {
      if (next.get(partition) !== mirrored) mirrored.order = 'paused'
    }
    this.#partitions = next
    return total
  }

  #updateSwitchRecords(): void {
    for (const [{ topic, index }, mirrored] of this.#partitions) {
      if (index === 0) mirrored.switchRecord = this.#switchRecords.of(topic, this.#link, this.#topicStates)
    }
  }

  async #report(): Promise<void> {
    const { broker, logger } = this.#world
    this.#updateSwitchRecords()
    for (const mirrored of this.#partitions.values()) mirrored.advance()
    const partitions = this.reports()
    const summary = partitions
      .map(({ topicId, partition, leaderEpoch, state }) => `${topicId}${partition}/${leaderEpoch}${state}`)
      .join()
    const isDue =
      summary !== this.#lastReport.summary || broker.clock.monotonic() >= this.#lastReport.atMs + REPORT_INTERVAL_MS
    // Once the topics are writable, keep the final report, which records the last known lag.
    if (isDue && partitions.length > 0) {
      try {
        const report: BrokerReport = { atMs: broker.clock.now(), partitions: this.#withStopped(partitions) }
        await this.#status.write(brokerReportKey(this.#link.id, broker.id), report)
        this.#lastReport = { summary, atMs: broker.clock.monotonic() }
      } catch (error) {
        logger.log('debug', "failed to write a mirror's status; retrying", { mirror: this.name, error })
      }
    }
  }

  #pollIntervalMs(): number {
    if (this.#partitions.size === 0) return REPORT_INTERVAL_MS
    return this.#link.order === 'stopping' ? SWITCH_POLL_INTERVAL_MS : POLL_INTERVAL_MS
  }

  /** Topics become writable one by one. Their last reports must not be overwritten by those of the others. */
  #withStopped(partitions: readonly PartitionReport[]): PartitionReport[] {
    if (this.#link.order === 'stopping') {
      for (const mirrored of partitions) {
        this.#finalReports.set(reportedName(mirrored.topicId, mirrored.partition), mirrored)
      }
      return [...this.#finalReports.values()]
    }
    return [...partitions]
  }
}
