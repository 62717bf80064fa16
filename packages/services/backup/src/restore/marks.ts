/**
 * Like a mirror, a restore keeps its state in per-topic marks in the cluster config. A mark is written before its topic
 * is created, and blocks clients until the restore completes.
 */
import { type Kafka, partial } from '@ottla/client'
import { randomProducerIdFloor } from '@ottla/client/internal'
import { MIRROR_TOPIC_PREFIX, type MirrorTopicState, PRODUCER_ID_FLOOR } from '@ottla/protocol'
import { BackupError } from '../format.ts'

const ALL_BROKERS = { type: 'broker', name: '' } as const
const MARKS_PER_REQUEST = 500
const PROPAGATION_TIMEOUT_MS = 30_000

/** The marks of restores by topic, without those of topics that were deleted after their restore. */
export async function readRestoreMarks(kafka: Kafka): Promise<Map<string, MirrorTopicState>> {
  const { topicStates } = await kafka.admin().mirrors.stored()
  const ids = new Set<string>((await kafka.admin().topics.list()).map(({ id }) => id))
  return new Map(
    [...topicStates].filter(([, { isRestore, writableTopicId: id }]) => isRestore && (id === undefined || ids.has(id))),
  )
}

/** Resolves once the marks have propagated to all brokers. A null mark is deleted. */
export async function writeMarks(
  kafka: Kafka,
  topicStates: readonly (readonly [string, MirrorTopicState | null])[],
): Promise<void> {
  const { configs, mirrors } = kafka.admin()
  for (let at = 0; at < topicStates.length; at += MARKS_PER_REQUEST) {
    const batch = topicStates
      .slice(at, at + MARKS_PER_REQUEST)
      .map(([topic, mark]) => [MIRROR_TOPIC_PREFIX + topic, mark === null ? undefined : JSON.stringify(mark)] as const)
    const set = Object.fromEntries(batch.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])))
    const reset = batch.flatMap(([key, value]) => (value === undefined ? key : []))
    if (!(await mirrors.stored()).hasFloor)
      set[PRODUCER_ID_FLOOR] = String(randomProducerIdFloor(kafka.engine.world.random))
    await configs.change(ALL_BROKERS, { set, reset })
    if (await awaitPropagation(kafka, ...batch.at(-1)!)) continue
    await configs.change(ALL_BROKERS, { reset: Object.keys(set) })
    throw new BackupError(
      'all brokers in the target cluster must be Ottla. Apache Kafka cannot append records at their original offsets',
    )
  }
}

/** Resolves to false if a broker redacts the value, as Apache Kafka does. */
async function awaitPropagation(kafka: Kafka, key: string, value: string | undefined): Promise<boolean> {
  const { brokers } = await kafka.admin().cluster.describe()
  for (const { id } of brokers) {
    const deadline = kafka.engine.deadline(PROPAGATION_TIMEOUT_MS)
    for (let actual; (actual = await kafka.admin().configs.defaultAt(id, key, {})) !== value; ) {
      if (actual === null) return false
      if (!(await deadline.backOff()))
        throw new BackupError(`broker ${id} does not have the config ${key}. Is another restore running?`)
    }
  }
  return true
}

/** Deletes the topics of a restore that is not complete. Resolves to their names. Throws a KafkaError. */
export async function cancelRestore(kafka: Kafka): Promise<string[]> {
  const topicStates = await readRestoreMarks(kafka)
  const names = [...topicStates].flatMap(([name, { writableTopicId }]) => (writableTopicId === undefined ? name : []))
  if (names.length === 0) return []
  if (names.length < topicStates.size)
    throw new BackupError('this restore is complete except for its last step. Run it again')
  const { failed } = await partial(kafka.admin().topics.delete(names))
  for (const error of failed.values()) if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
  await writeMarks(
    kafka,
    names.map((name) => [name, null]),
  )
  return names
}
