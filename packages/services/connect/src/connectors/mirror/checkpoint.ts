/** Translates the offsets of the source's groups, writes them as checkpoints, and can commit them in the target. */
import { KafkaError, partial } from '@ottla/client'
import { TopicReader } from '@ottla/client/internal'
import type { ConfigDefOf } from '../../config/read.ts'
import type { Connector, SourceRecord, TaskContext } from '../../connector.ts'
import { ConfigError } from '../../errors.ts'
import { clusterSource, type WorkerClient } from '../../worker/cluster-source.ts'
import { withReconnect } from '../reconnect.ts'
import { Clusters, type Side, validateClusters } from './clusters.ts'
import { type Checkpoint, readCheckpoint, writeCheckpoint } from './formats.ts'
import { checkpointsTopic, createNameFilter, offsetSyncsTopic, remoteName } from './names.ts'
import { keyOf, OffsetSyncs } from './offset-syncs.ts'
import { assignedItems, assignRoundRobin, dueJobs } from './scheduling.ts'
import {
  BYTE_RECORD_FIELDS,
  type CheckpointConfig,
  checkpointConfig,
  intervalMs,
  JAVA_PACKAGE,
  otherMirrorSettings,
} from './settings.ts'

const ASSIGNED_GROUPS_CONFIG = 'task.assigned.groups'
/** The maximum number of groups that are read or committed concurrently. */
const CONCURRENCY = 50

type Context = TaskContext<ConfigDefOf<CheckpointConfig>> & WorkerClient

export const mirrorCheckpoint: Connector = clusterSource({
  class: `${JAVA_PACKAGE}MirrorCheckpointConnector`,
  version: '1',
  config: checkpointConfig,
  otherSettings: otherMirrorSettings,
  validate: (config, props) => validateClusters(props, config.enabled),
  async *plan(context) {
    const { config, clock, signal, maxTasks } = context
    if (!config.enabled || intervalMs(config, 'emit.checkpoints') === Infinity) {
      yield []
      return
    }
    await using clusters = new Clusters(context)
    await clusters.prepare('target', checkpointsTopic(config), config['checkpoints.topic.replication.factor'])
    const isIncluded = createNameFilter(config.groups, config['groups.exclude'])
    const find = async () => {
      const all = await (await clusters.admin('source')).groups.list(clusters.call)
      // Connect, registry and share groups have no consumer offsets.
      const names = all
        .filter(({ protocolType }) => /^(consumer|streams|)$/.test(protocolType))
        .map((group) => group.groupId)
      return assignRoundRobin(ASSIGNED_GROUPS_CONFIG, names.filter(isIncluded).map(escapeGroup).sort(), maxTasks)
    }
    const refresh = intervalMs(config, 'refresh.groups')
    if (refresh === Infinity) {
      yield await find()
      return
    }
    for await (const _ of dueJobs(clock, signal, { refresh })) yield await find()
  },
  read: (context) =>
    withReconnect(
      context,
      () => emitCheckpoints(context),
      (error) => !(error instanceof ConfigError),
      'the source',
    ),
})

/** A task's group list is comma-separated. */
const escapeGroup = (group: string): string => group.replaceAll(',', '\0')

async function* emitCheckpoints(context: Context): AsyncIterable<readonly SourceRecord[]> {
  const { config, clock, signal } = context
  await using clusters = new Clusters(context)
  const groups = new GroupOffsetTranslator(context, clusters)
  await groups.load()
  const intervals = { emit: intervalMs(config, 'emit.checkpoints'), commit: intervalMs(config, 'sync.group.offsets') }
  for await (const due of dueJobs(clock, signal, intervals)) {
    if (due.has('emit')) {
      yield (await groups.translate()).map((checkpoint) => ({
        ...BYTE_RECORD_FIELDS,
        ...writeCheckpoint(checkpoint),
        topic: checkpointsTopic(config),
        source: { group: checkpoint.group, topic: checkpoint.topic, partition: checkpoint.partition },
      }))
    }
    if (due.has('commit')) await groups.commit()
  }
}

class GroupOffsetTranslator {
  readonly #context: Context
  readonly #clusters: Clusters
  readonly #syncs = new OffsetSyncs()
  /** The newest checkpoints by group and partition. */
  readonly #latestCheckpoints: ReadonlyMap<string, Map<string, Checkpoint>>
  /** The last warning about each group. */
  readonly #warned = new Map<string, string>()

  constructor(context: Context, clusters: Clusters) {
    this.#context = context
    this.#clusters = clusters
    const isSelected = createNameFilter(context.config.groups, context.config['groups.exclude'])
    const groups = assignedItems(context, ASSIGNED_GROUPS_CONFIG, (group) => isSelected(unescapeGroup(group)))
    this.#latestCheckpoints = new Map(groups.map((group) => [unescapeGroup(group), new Map()]))
  }

  async load(): Promise<void> {
    const { config, signal } = this.#context
    const { engine } = await this.#clusters.kafka('target', 'consumer')
    const reader = new TopicReader(engine, {
      topic: checkpointsTopic(config),
      apply: (record) => {
        const checkpoint = readCheckpoint(record)
        if (checkpoint !== null) this.#latestCheckpoints.get(checkpoint.group)?.set(keyOf(checkpoint), checkpoint)
      },
    })
    await reader.catchUp({ signal })
  }

  /** Resolves to the checkpoints that have changed. */
  async translate(): Promise<Checkpoint[]> {
    const { config, signal } = this.#context
    const side = config['offset-syncs.topic.location'] as Side
    await this.#syncs.catchUp(await this.#clusters.kafka(side, 'consumer'), offsetSyncsTopic(config), signal)
    const isIncluded = createNameFilter(config.topics, config['topics.exclude'])
    const { groups } = await this.#clusters.admin('source')
    const changed: Checkpoint[] = []
    await this.#forEachGroup('source', async (group, last) => {
      for (const { offset: upstream, ...from } of await groups.committed(group, this.#clusters.call)) {
        if (!isIncluded(from.topic) || this.#syncs.copiedTo(from) === null) continue
        const checkpoint = { ...from, group, topic: remoteName(config, from.topic), upstream }
        const downstream = this.#syncs.translate(from, upstream)
        const old = last.get(keyOf(checkpoint))
        if (downstream === null) {
          if (old?.upstream !== upstream) this.#warn(group, 'source', 'an offset is older than all offset syncs')
          continue
        }
        // Once offset syncs are compacted, a translated offset can regress although the group has not.
        const isBetter = old === undefined || upstream < old.upstream || downstream > old.downstream
        if (!isBetter && (downstream < old.downstream || upstream === old.upstream)) continue
        changed.push({ ...checkpoint, downstream })
        last.set(keyOf(checkpoint), changed.at(-1)!)
      }
    })
    return changed
  }

  /** Offsets in the target only move forward, and never while the group has members there. */
  async commit(): Promise<void> {
    const { call } = this.#clusters
    const { groups } = await this.#clusters.admin('target')
    const checkpointed = [...this.#latestCheckpoints].filter(([, last]) => last.size > 0).map(([group]) => group)
    if (checkpointed.length === 0) return
    const { succeeded } = await partial(groups.describe(checkpointed, call))
    const active = new Set(succeeded.filter(({ members }) => members.length > 0).map(({ groupId }) => groupId))
    await this.#forEachGroup('target', async (group, last) => {
      if (last.size === 0 || active.has(group)) return
      const now = new Map((await groups.committed(group, call)).map((commit) => [keyOf(commit), commit.offset]))
      const ahead = [...last.values()].filter(
        (checkpoint) => checkpoint.downstream > (now.get(keyOf(checkpoint)) ?? -1),
      )
      const offsets = ahead.map(({ topic, partition, downstream, metadata }) => ({
        topic,
        partition,
        metadata,
        offset: downstream,
      }))
      if (offsets.length > 0) await groups.commit(group, offsets, call)
    })
  }

  /** A group that a cluster refuses does not hold up the others. */
  async #forEachGroup(
    side: Side,
    work: (group: string, last: Map<string, Checkpoint>) => Promise<void>,
  ): Promise<void> {
    const all = this.#latestCheckpoints.entries()
    const worker = async (): Promise<void> => {
      for (const [group, last] of all) {
        try {
          await work(group, last)
        } catch (error) {
          if (!(error instanceof KafkaError) || error.errorCode <= 0) throw error
          this.#warn(group, side, error.message)
        }
      }
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, worker))
  }

  #warn(group: string, side: Side, reason: string): void {
    if (this.#warned.get(`${side} ${group}`) === reason) return
    this.#warned.set(`${side} ${group}`, reason)
    const message = `a group's offsets were not ${side === 'source' ? 'translated' : 'committed in the target'}`
    this.#context.logger.log('warn', message, { group, reason })
  }
}

function unescapeGroup(group: string): string {
  return group.replaceAll('\0', ',')
}
