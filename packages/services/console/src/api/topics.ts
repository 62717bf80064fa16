import { jsonObject, validateInput } from '@ottla/http'
import { ADD_PARTITIONS_ADVICE, findApplications, impactOfAddingPartitions } from '@ottla/platform'
import * as v from 'valibot'
import type { PartitionRow, TopicList, TopicLoad, TopicPage } from '../api-types.ts'
import { integerField, optionalInteger, stringMap } from '../http/fields.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import { CHART_BUCKETS } from '../watch/history.ts'
import { type ClusterSnapshot, fetchOffsets, outOfSyncReplicas, type TopicState } from '../watch/snapshot.ts'
import type { Watcher } from '../watch/watcher.ts'
import { refuseInexact } from './impact.ts'
import { groupRow, topicRow, topicRows } from './rows.ts'
import { forgetTopic } from './shared-filters.ts'
import { planDeletion, planPurge, purgeBounds } from './topic-plans.ts'

const OFFSETS_TIMEOUT_MS = 500

const NewTopic = jsonObject({
  name: v.string(),
  partitions: optionalInteger,
  replicas: optionalInteger,
  settings: stringMap,
})
const AddPartitionsBody = jsonObject({ partitions: integerField })
const RecordsToDelete = jsonObject({ partition: optionalInteger, before: optionalInteger })
const DeleteOldRecordsBody = jsonObject({
  partition: integerField,
  // For Kafka, -1 means all records.
  before: v.pipe(integerField, v.minValue(0, 'must not be negative')),
})

export const topicRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/topics',
    permission: 'read',
    operationId: 'listTopics',
    summary: 'All topics with their size, throughput and consumers',
    responseType: 'TopicList',
    run: async ({ watcher }): Promise<TopicList> => {
      const snapshot = await watcher.latest()
      return { time: snapshot.time, topics: topicRows(snapshot, watcher) }
    },
  },
  {
    method: 'POST',
    path: '/api/topics',
    permission: 'write',
    operationId: 'createTopic',
    summary: 'Creates a topic: `name`, and optionally `partitions`, `replicas` and `settings`',
    responseType: 'Done',
    body: NewTopic,
    run: async (call) => {
      const { name, partitions, replicas, settings } = validateInput(NewTopic, call.body)
      await call.kafka.admin().topics.create({
        name,
        ...(partitions === null ? {} : { partitions }),
        ...(replicas === null ? {} : { replicationFactor: replicas }),
        configs: settings,
      })
      // Another client may have deleted its predecessor.
      await forgetTopic(call, name)
      return await completeChange(call, 'topic created', { topic: name })
    },
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}',
    permission: 'read',
    operationId: 'getTopic',
    summary: 'One topic with its partitions, its load in the last ten minutes, and the groups that read it',
    responseType: 'TopicPage',
    run: topicPage,
  },
  {
    method: 'PATCH',
    path: '/api/topics/{topic}',
    permission: 'write',
    summary: "Increases the topic's partition count to `partitions`",
    responseType: 'Done',
    body: AddPartitionsBody,
    run: async (call) => {
      const topic = call.path['topic']!
      const { partitions } = validateInput(AddPartitionsBody, call.body)
      const impact = await impactOfAddingPartitions(call.kafka, await findApplications(call.kafka), topic)
      refuseInexact(
        impact,
        `${ADD_PARTITIONS_ADVICE}. To add them anyway, use \`ottla topic add-partitions --allow-inexact\``,
      )
      await call.kafka.admin().topics.addPartitions(topic, partitions)
      return await completeChange(call, 'partitions added', { topic, partitions })
    },
  },
  {
    method: 'DELETE',
    path: '/api/topics/{topic}',
    permission: 'write',
    summary: 'Deletes a topic with all its records',
    responseType: 'Done',
    plan: planDeletion,
    run: async (call) => {
      const topic = call.path['topic']!
      await call.kafka.admin().topics.delete(topic)
      await forgetTopic(call, topic)
      return await completeChange(call, 'topic deleted', { topic })
    },
  },
  {
    method: 'DELETE',
    path: '/api/topics/{topic}/records',
    permission: 'write',
    summary:
      'Deletes all records of a topic, or only those in `partition` that precede the offset `before`. The topic is kept',
    responseType: 'Done',
    body: RecordsToDelete,
    plan: async (call) => await planPurge(call, await purgeBounds(call, purgedPartition(call))),
    run: async (call) => {
      const topic = call.path['topic']!
      const only = purgedPartition(call)
      const bounds = (await purgeBounds(call, only)).map((offset, partition) => ({ topic, partition, offset }))
      await call.kafka.admin().topics.deleteRecords(only === null ? bounds : bounds[only.partition]!)
      return await completeChange(call, 'records deleted', { topic, ...only })
    },
  },
]

function purgedPartition({ body }: Call): v.InferOutput<typeof DeleteOldRecordsBody> | null {
  const { partition, before } = validateInput(RecordsToDelete, body)
  return partition === null && before === null ? null : validateInput(DeleteOldRecordsBody, body)
}

/** Logs a change and refreshes the snapshot, so that the next response reflects it. */
export async function completeChange(
  { watcher, logger }: Call,
  what: string,
  details: Readonly<Record<string, string | number>>,
): Promise<object> {
  logger.log('info', `console: ${what}`, details)
  await watcher.refresh()
  return {}
}

/** Refreshes the offsets, because the page shows records newer than the snapshot. A slow leader keeps old ones. */
async function withNewOffsets(
  { kafka, watcher }: Call,
  snapshot: ClusterSnapshot,
  topic: TopicState,
): Promise<TopicState> {
  if (watcher.outage !== null || snapshot.unresponsiveBrokers.size > 0) return topic
  const offsetsRequest = fetchOffsets(kafka.admin(), [topic.info], ({ partition }) => topic.ends.has(partition))
  const fetched = await kafka.engine
    .deadline(OFFSETS_TIMEOUT_MS)
    .within(offsetsRequest)
    .catch(() => null)
  return { ...topic, ...fetched?.(topic.info.name) }
}

async function topicPage(call: Call): Promise<TopicPage> {
  const { watcher, path } = call
  const snapshot = await watcher.latest()
  const topic = await withNewOffsets(call, snapshot, requireTopic(call, snapshot, path['topic']!))
  const { name } = topic.info
  const readers = [...snapshot.groups.values()].flatMap((group) => {
    if (!group.topics.includes(name)) return []
    const known = group.lag?.filter((partition) => partition.topic === name) ?? []
    return [groupRow({ ...group, topics: [name], lag: known.length === 0 ? null : known }, snapshot, watcher)]
  })
  return {
    time: snapshot.time,
    topicId: topic.info.id,
    topic: topicRow(topic, snapshot, watcher),
    parts: partitionRows(topic, snapshot, watcher),
    readers,
    load: loadOf(topic, snapshot, watcher),
    backup: watcher.backups.lastOf(topic.info),
  }
}

function loadOf(topic: TopicState, { time }: ClusterSnapshot, { history, partitionWrites }: Watcher): TopicLoad {
  const rates = (kind: string): TopicLoad['read'] => {
    const series = `${kind} ${topic.info.name}`
    // The last bucket is shown as "now", so it must match the rate in the page header.
    return history.rates(series, time, undefined, CHART_BUCKETS).with(-1, history.speed(series, time))
  }
  return { written: rates('written'), read: rates('consumed'), ...partitionWrites.of(topic) }
}

function requireTopic({ watcher }: Call, snapshot: ClusterSnapshot, name: string): TopicState {
  const topic = snapshot.topics.get(name)
  if (topic !== undefined) return topic
  const hint = watcher.visibility.hasHiddenTopics ? ', or you are not authorized to see it' : ''
  throw new ApiError(404, 'UNKNOWN_TOPIC_OR_PARTITION', `topic "${name}" does not exist${hint}`)
}

function partitionRows(state: TopicState, snapshot: ClusterSnapshot, { tiers }: Watcher): PartitionRow[] {
  const { info, starts, ends } = state
  const sizes = new Map<number, number>()
  for (const { topic, partition, bytes } of snapshot.storage.directories.flatMap(({ replicas }) => replicas)) {
    if (topic === info.name) sizes.set(partition, Math.max(sizes.get(partition) ?? 0, bytes))
  }
  const outOfSync = outOfSyncReplicas(snapshot)
  return info.partitions.map(({ index, leader, replicas, isr }) => ({
    partition: index,
    leader: leader < 0 ? null : leader,
    replicas,
    inSync: isr,
    outOfSync: outOfSync.of(info.name, { index, leader, replicas, isr }),
    start: toStringOrNull(starts.get(index)),
    end: toStringOrNull(ends.get(index)),
    bytes: toStringOrNull(sizes.get(index)),
    remoteBytes: toStringOrNull(tiers.of(state, index, snapshot)?.remoteBytes),
    uploadLag: toStringOrNull(tiers.of(state, index, snapshot)?.uploadLag),
  }))
}

function toStringOrNull(value: number | undefined): string | null {
  return value === undefined ? null : String(value)
}
