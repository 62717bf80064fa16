// Keeps one instance in agreement with the manifest of its application.
//
// Instances with the same layout share the group. One with another layout waits until the group is empty, and then
// records its own manifest, so no record is ever processed by a version that lacks one of the stores. Each instance
// checks the manifest again before it opens tasks, which catches a version that was recorded in between.
import { coalescedMs, type RegistryConnection, sleep } from '@ottla/base'
import { type Kafka, partial, type TopicInfo } from '@ottla/client'
import {
  describeInexact,
  type Manifest,
  type ManifestEntries,
  type ManifestInput,
  ManifestStore,
  manifestTopic,
  partTopic,
  rebuildCommand,
  reportTopic,
  type StaleRows,
} from '@ottla/platform/manifest'
import { deleteStaleRows, scheduleStaleRows } from '@ottla/platform/stale-rows'
import { createInternalTopics } from '../cluster/internal-topics.ts'
import { prepareStores } from '../cluster/prepare-stores.ts'
import { REPORT_CONFIGS } from '../cluster/reports.ts'
import { describeInputs } from '../cluster/source-topics.ts'
import { forgetGroupTopology } from '../cluster/streams-group.ts'
import { StreamsError } from '../errors.ts'
import type { Topology } from '../topology/topology.ts'
import { ClusterState } from './cluster-state.ts'
import { IncompatibleChangeError } from './differences.ts'
import { type DeploymentPlan, planDeployment } from './plan.ts'
import { TableBacklogs } from './table-backlogs.ts'

const RETRY_BACKOFF_MS = 1000
const POLL_INTERVAL_MS = 5000
const WARNING_INTERVAL_MS = 60_000
/** A rebuild holds the instances only while it waits for them to stop, and deletes their topics. */
const REBUILD_TIMEOUT_MS = 300_000
const MAX_REJECTIONS = 10

export interface DeploymentOptions {
  readonly kafka: Kafka
  readonly applicationId: string
  readonly registry: RegistryConnection | undefined
  readonly acceptChanges: readonly string[]
  readonly deadLetterTopic: string | undefined
  readonly hasReports: boolean
  readonly beforeStart?: (() => Promise<void>) | undefined
}

/** Receives the internal topics that the manifest has recorded, which no pattern may match. */
type ResolveTopology = (recordedTopics: readonly string[]) => Promise<Topology>

interface Running {
  readonly plan: DeploymentPlan
  readonly inputs: ReadonlyMap<string, TopicInfo>
  readonly staleRows: StaleRows | null
  readonly backlogs: TableBacklogs
}

export class Deployment {
  readonly #options: DeploymentOptions
  readonly #store: ManifestStore
  readonly #closed = new AbortController()
  #running: Running | null = null
  /** null once it has been called. */
  #onOutdated: (() => void) | null = null
  /** The broker's reasons, since the application last ran for a while. */
  #rejections: string[] = []

  constructor(options: DeploymentOptions) {
    this.#options = options
    this.#store = new ManifestStore(options.kafka, options.applicationId)
  }

  /** The topology for a streams group, once `prepare` has resolved. */
  get subtopologies(): DeploymentPlan['subtopologies'] {
    return this.#running!.plan.subtopologies
  }

  /**
   * Resolves to the topology with its stored names when this version may join the group, or to null after `close`.
   * Rejects with StreamsError if it does not match the state.
   */
  async prepare(resolveTopology: ResolveTopology): Promise<Topology | null> {
    const { kafka, applicationId } = this.#options
    const { clock, logger } = kafka.engine.world
    const { signal } = this.#closed
    if (this.#rejections.length >= MAX_REJECTIONS) {
      throw new StreamsError('PARTITION_COUNT_MISMATCH', `the group cannot assign tasks: ${this.#rejections.at(-1)}`)
    }
    if (this.#rejections.length > 1) await sleep(clock, RETRY_BACKOFF_MS, signal)
    let [warnedAt, notRebuildingAt] = [Number.NEGATIVE_INFINITY, clock.monotonic()]
    let refusal = ''
    while (!signal.aborted) {
      const outcome = await this.#tryToStart(resolveTopology).catch(async (error: unknown) => {
        // A broker may not know yet of the topics that another instance has just created.
        if (!(error instanceof IncompatibleChangeError) || error.message === refusal) throw error
        refusal = error.message
        await sleep(clock, RETRY_BACKOFF_MS, signal)
        return 'nothing' as const
      })
      if (typeof outcome === 'object') return (this.#running = outcome).plan.topology
      if (outcome === 'nothing') continue
      const now = clock.monotonic()
      if (outcome !== 'a rebuild') notRebuildingAt = now
      const rebuild = now - notRebuildingAt > REBUILD_TIMEOUT_MS ? (await this.#store.read()).rebuild : null
      if (rebuild !== null) {
        const message = `a rebuild was interrupted. To finish it, run ${rebuildCommand(rebuild)}`
        throw new StreamsError('INCOMPATIBLE_CHANGE', message)
      }
      if (now - warnedAt >= WARNING_INTERVAL_MS) {
        warnedAt = now
        logger.log('warn', `the application is waiting for ${outcome}`, { applicationId })
      }
      await sleep(clock, RETRY_BACKOFF_MS, signal)
    }
    return null
  }

  /** Awaits `work`, and meanwhile calls `onOutdated` if the instance must leave the group and call `prepare` again. */
  async watch(work: () => Promise<void>, onOutdated: () => void): Promise<void> {
    const ended = new AbortController()
    this.#onOutdated = () => {
      this.#onOutdated = null
      onOutdated()
    }
    const polling = Promise.all([this.#poll(ended.signal), this.#finishRebuild(ended.signal)])
    try {
      await work()
    } finally {
      ended.abort()
      await polling
    }
  }

  /** False if the manifest, the partitions of an input or the topic of a table have changed since `prepare`. */
  async isCurrent(signal?: AbortSignal): Promise<boolean> {
    const { plan, inputs } = this.#running!
    const options = { ...(signal && { signal }) }
    const [{ manifest, rebuild, inexact, staleRows }, { succeeded }] = await Promise.all([
      this.#store.read(options),
      partial(this.#options.kafka.admin().topics.describe([...inputs.keys()], options)),
    ])
    const isReplaced = manifest !== null && (manifest.isReset || manifest.layout !== plan.manifest.layout)
    const hasGrown = succeeded.some(({ name, partitions }) => partitions.length > inputs.get(name)!.partitions.length)
    const hasNewTable = plan.manifest.inputs.some((input) =>
      isRecreatedTable(
        input,
        succeeded.find(({ name }) => name === input.topic),
      ),
    )
    const isHeld = rebuild !== null || inexact !== null || staleRows?.isDue === true
    if (!isHeld && !isReplaced && !hasGrown && !hasNewTable) return true
    this.#onOutdated?.()
    return false
  }

  /** Call when the broker finds that the topics do not match the group's topology, as it does once an input grows. */
  onRejected(reason: string): void {
    if (this.#onOutdated === null) return
    this.#rejections.push(reason)
    this.#onOutdated()
  }

  close(): void {
    this.#closed.abort()
  }

  /** Resolves to what it has to wait for, unless it can start. */
  async #tryToStart(resolveTopology: ResolveTopology) {
    const { kafka, applicationId, registry, acceptChanges, deadLetterTopic, hasReports } = this.#options
    // The verdict of a restore or a failover is in the topic by the time it becomes writable.
    const readOnlyReason = await this.#store.readOnlyReason()
    if (readOnlyReason !== null) return `its offsets and state: ${readOnlyReason}` as const
    await this.#options.beforeStart?.()
    const recorded = await this.#store.read()
    const cluster = new ClusterState(kafka, applicationId)
    const hold = await this.#holdOf(recorded, cluster)
    if (hold !== null) return hold
    const { staleRows } = recorded
    const recordedParts = [...(recorded.manifest?.parts ?? []), ...(recorded.manifest?.retired ?? [])]
    const topology = await resolveTopology(recordedParts.map((part) => partTopic(applicationId, part)))
    const inputs = await describeInputs(kafka, topology, deadLetterTopic)
    if (await this.#markIfTablesRecreated(recorded, inputs)) return 'nothing'
    const plan = await planDeployment({
      applicationId,
      topology,
      inputs,
      recorded,
      cluster,
      acceptChanges,
      deadLetterTopic,
    })
    await prepareStores(applicationId, plan.topology, registry)
    const previous = recorded.manifest
    const isNewLayout = previous !== null && previous.layout !== plan.manifest.layout
    if (isNewLayout && !previous.isReset && (await cluster.hasMembers())) {
      return 'the instances of another version to stop'
    }
    const backlogs = new TableBacklogs(kafka, applicationId, this.#store, plan.manifest.inputs)
    if (!(await backlogs.checkStart(recorded))) return 'nothing'
    const reports = { name: reportTopic(applicationId), partitions: 1, configs: REPORT_CONFIGS, changedConfigs: {} }
    // Topics come first, because a recorded store without a changelog counts as lost.
    await createInternalTopics(kafka, applicationId, [...plan.topics, ...(hasReports ? [reports] : [])])
    if (!isSameJson(previous, plan.manifest)) {
      if (isNewLayout) await forgetGroupTopology(kafka, applicationId)
      if (!(await this.#isStill(recorded))) return 'nothing'
      await this.#record(plan.manifest, previous)
    }
    const ownTopicId = await this.#ownTopicId()
    if (ownTopicId !== recorded.ownTopicId) await this.#store.write('ownTopicId', ownTopicId)
    return { plan, inputs, staleRows, backlogs }
  }

  async #record(manifest: Manifest, previous: Manifest | null): Promise<void> {
    const { kafka, applicationId } = this.#options
    await this.#store.write('manifest', manifest)
    for (const part of manifest.retired.slice(previous?.isReset === false ? previous.retired.length : 0)) {
      const message = 'the application no longer uses an internal topic, which you may delete'
      kafka.engine.world.logger.log('warn', message, { applicationId, topic: partTopic(applicationId, part) })
    }
  }

  /**
   * A new topic has no tombstones for the rows that only its predecessor had. A restore or a mirror changes the ids
   * too, but also that of the manifest's topic, and gives its own verdict.
   */
  async #markIfTablesRecreated(
    { manifest, ownTopicId }: ManifestEntries,
    inputs: ReadonlyMap<string, TopicInfo>,
  ): Promise<boolean> {
    if (manifest === null || manifest.isReset) return false
    const recreated = manifest.inputs.filter((input) => isRecreatedTable(input, inputs.get(input.topic)))
    if (recreated.length === 0 || ownTopicId !== (await this.#ownTopicId())) return false
    const reason = `topic ${recreated[0]!.topic} was recreated, so the rows that it has lost were never deleted`
    await this.#store.write('inexact', reason)
    // The new ids let a user accept that.
    const updated = manifest.inputs.map((input) => {
      const topic = inputs.get(input.topic)
      return recreated.includes(input) ? { ...input, topicId: topic!.id, partitions: topic!.partitions.length } : input
    })
    await this.#store.write('manifest', { ...manifest, inputs: updated })
    return true
  }

  async #ownTopicId(): Promise<string> {
    const { kafka, applicationId } = this.#options
    return (await kafka.admin().topics.describe(manifestTopic(applicationId)))[0]!.id
  }

  /** Like `#tryToStart`, for the entries that keep all instances out of the group. null if there are none. */
  async #holdOf({ rebuild, inexact, staleRows }: ManifestEntries, cluster: ClusterState) {
    const { kafka, applicationId } = this.#options
    if (rebuild !== null) return 'a rebuild'
    if (inexact !== null) throw new StreamsError('INEXACT_STATE', describeInexact(applicationId, inexact))
    if (staleRows?.isDue !== true) return null
    if (await cluster.hasMembers()) return 'the other instances to pause, so that it can finish a rebuild'
    await deleteStaleRows(kafka, applicationId, staleRows)
    return 'nothing'
  }

  async #isStill({ manifest }: ManifestEntries): Promise<boolean> {
    const current = await this.#store.read()
    return current.rebuild === null && isSameJson(current.manifest, manifest)
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { kafka, applicationId } = this.#options
    const { clock, logger } = kafka.engine.world
    // The next poll tries again, and the consumer reports an outage.
    const ignore = (error: unknown): null => {
      if (!signal.aborted) logger.log('info', 'failed to read the manifest', { applicationId, reason: String(error) })
      return null
    }
    for (let hasCommitted = false; ; this.#rejections = []) {
      hasCommitted ||= (await this.#recordFirstCommit(signal).catch(ignore)) === true
      await sleep(clock, coalescedMs(clock, POLL_INTERVAL_MS), signal)
      if (!signal.aborted) await this.#running!.backlogs.check(signal).catch(ignore)
      if (signal.aborted || (await this.isCurrent(signal).catch(ignore)) === false) return
    }
  }

  async #finishRebuild(signal: AbortSignal): Promise<void> {
    const { kafka, applicationId } = this.#options
    const { clock, logger } = kafka.engine.world
    const { staleRows } = this.#running!
    while (staleRows !== null && !signal.aborted) {
      try {
        await scheduleStaleRows(kafka, staleRows, signal)
        await this.isCurrent(signal)
        return
      } catch (error) {
        if (signal.aborted) return
        logger.log('warn', 'failed to finish a rebuild; retrying', { applicationId, reason: String(error) })
        await sleep(clock, WARNING_INTERVAL_MS, signal)
      }
    }
  }

  /** Resolves to false if the group has no offsets yet. */
  async #recordFirstCommit(signal: AbortSignal): Promise<boolean> {
    const { kafka, applicationId } = this.#options
    const { manifest, hasCommitted } = await this.#store.read({ signal })
    if (hasCommitted || manifest === null) return true
    if ((await kafka.admin().groups.committed(applicationId, { isShareGroup: false, signal })).length === 0) {
      return false
    }
    await this.#store.write('hasCommitted', true)
    return true
  }
}

function isRecreatedTable({ roles, topicId }: ManifestInput, topic: TopicInfo | undefined): boolean {
  return roles.includes('table') && topic !== undefined && topic.id !== topicId
}

/** Ignores the order of properties, which parsing does not keep. */
function isSameJson(left: unknown, right: unknown): boolean {
  const ordered = (_key: string, value: unknown): unknown =>
    value === null || typeof value !== 'object' || Array.isArray(value)
      ? value
      : Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
  return JSON.stringify(left, ordered) === JSON.stringify(right, ordered)
}
