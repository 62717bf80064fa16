/**
 * Like a mirror, a restore keeps its state in per-topic marks in the cluster config. A mark is written before its topic
 * is created, and blocks clients until the restore completes.
 */

import type { Random } from '@ottla/base'
import { type Kafka, partial } from '@ottla/client'
import { Mirrors, randomProducerIdFloor } from '@ottla/platform'
import {
  MAX_PRODUCER_ID_FLOOR,
  MIRROR_TOPIC_PREFIX,
  type MirrorTopicState,
  PRODUCER_ID_FLOOR_CONFIG,
  parseProducerIdFloor,
} from '@ottla/protocol'
import { BackupError } from '../format.ts'
import { listOffsets } from '../source.ts'
import { partitionName } from '../work.ts'

const ALL_BROKERS = { type: 'broker', name: '' } as const
const MARKS_PER_REQUEST = 500
const PROPAGATION_TIMEOUT_MS = 30_000
/** More producer ids than a cluster assigns between two restores. */
const PRODUCER_ID_FLOOR_STEP = 2 ** 34

/** Extends the id of a restore point, `ATTEMPT@TIME`, for the restore of a single topic. */
export const topicRestoreId = (pointId: string, topic: string, targetName: string): string =>
  `${pointId}@${topic}@${targetName}`

export const isClusterRestore = ({ isRestore, linkId }: MirrorTopicState): boolean =>
  isRestore === true && linkId.split('@').length <= 2

/** The marks of restores by topic, without those of topics that were deleted after their restore. */
export async function readRestoreMarks(kafka: Kafka): Promise<Map<string, MirrorTopicState>> {
  const { topicStates } = await new Mirrors(kafka).stored()
  const ids = new Set<string>((await kafka.admin().topics.list()).map(({ id }) => id))
  return new Map(
    [...topicStates].filter(([, { isRestore, writableTopicId: id }]) => isRestore && (id === undefined || ids.has(id))),
  )
}

/** Resolves once the marks have propagated to all brokers. A null mark is deleted. */
export async function writeRestoreStates(
  kafka: Kafka,
  topicStates: readonly (readonly [string, MirrorTopicState | null])[],
  producerIdFloor?: number,
): Promise<void> {
  const { configs } = kafka.admin()
  for (let at = 0; at < topicStates.length; at += MARKS_PER_REQUEST) {
    const batch = topicStates
      .slice(at, at + MARKS_PER_REQUEST)
      .map(([topic, mark]) => [MIRROR_TOPIC_PREFIX + topic, mark === null ? undefined : JSON.stringify(mark)] as const)
    const set = Object.fromEntries(batch.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])))
    const reset = batch.flatMap(([key, value]) => (value === undefined ? key : []))
    if (at === 0 && producerIdFloor !== undefined) set[PRODUCER_ID_FLOOR_CONFIG] = String(producerIdFloor)
    await configs.change(ALL_BROKERS, { set, reset })
    if (await awaitPropagation(kafka, ...batch.at(-1)!)) continue
    await configs.change(ALL_BROKERS, { reset: Object.keys(set) })
    throw new BackupError(
      'cannot restore: all brokers in the target cluster must be Ottla. Apache Kafka cannot append records at their original offsets',
    )
  }
}

/**
 * Brokers ignore the restored state of producers whose ids are below the floor. The backup may come from this cluster,
 * so the floor must rise above its running producers, or their next batches could be dropped as duplicates.
 */
export async function nextProducerIdFloor(kafka: Kafka, random: Random): Promise<number> {
  const [defaults] = await kafka.admin().configs.describe(ALL_BROKERS)
  const floor = parseProducerIdFloor(
    defaults!.entries.find(({ name }) => name === PRODUCER_ID_FLOOR_CONFIG)?.value ?? undefined,
  )
  return floor === 0 ? randomProducerIdFloor(random) : Math.min(floor + PRODUCER_ID_FLOOR_STEP, MAX_PRODUCER_ID_FLOOR)
}

/** Resolves to false if a broker redacts the value, as Apache Kafka does. */
async function awaitPropagation(kafka: Kafka, key: string, value: string | undefined): Promise<boolean> {
  const { brokers } = await kafka.admin().cluster.describe()
  for (const { id } of brokers) {
    const deadline = kafka.engine.deadline(PROPAGATION_TIMEOUT_MS)
    for (let actual; (actual = await kafka.admin().configs.defaultAt(id, key, {})) !== value;) {
      if (actual === null) return false
      if (!(await deadline.backOff())) {
        throw new BackupError(`timed out waiting for broker ${id} to apply ${key}. Is another restore running?`)
      }
    }
  }
  return true
}

export async function makeWritable(kafka: Kafka, marks: ReadonlyMap<string, MirrorTopicState>): Promise<void> {
  const readOnly = [...marks].flatMap(([name, { writableTopicId }]) => (writableTopicId === undefined ? name : []))
  const topics = await kafka.admin().topics.describe(readOnly)
  const partitionsOf = ({ name, partitions }: (typeof topics)[number]) =>
    partitions.map((_, partition) => ({ topic: name, partition }))
  const ends = await listOffsets(kafka, topics.flatMap(partitionsOf), 'end')
  await writeRestoreStates(
    kafka,
    topics.map((topic) => {
      const stoppedAt = partitionsOf(topic).map((partition) => ends.get(partitionName(partition))!)
      return [topic.name, { ...marks.get(topic.name)!, stoppedAt, writableTopicId: topic.id }]
    }),
  )
}

/**
 * Deletes the topics of incomplete restores, or only of the restore that includes `topic`. Resolves to their names.
 * Throws a KafkaError.
 */
export async function cancelRestore(kafka: Kafka, topic?: string): Promise<string[]> {
  const marks = await readRestoreMarks(kafka)
  const ongoing = [...marks].filter(([name, mark]) => mark.writableTopicId === undefined && name === (topic ?? name))
  const restoreIds = new Set(ongoing.map(([, { linkId }]) => linkId))
  const names = [...marks].flatMap(([name, { linkId }]) => (restoreIds.has(linkId) ? name : []))
  if (names.length === 0) return []
  if (names.some((name) => marks.get(name)!.writableTopicId !== undefined)) {
    throw new BackupError('cannot cancel: this restore is complete except for its last step. Run it again')
  }
  const { failed } = await partial(kafka.admin().topics.delete(names))
  for (const error of failed.values()) {
    if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
  }
  await writeRestoreStates(
    kafka,
    names.map((name) => [name, null]),
  )
  return names
}
