/**
 * Executes a rebuild. Its marker keeps all instances out of the group from before the first change until after the
 * last, so none ever sees offsets and state that disagree, and an interrupted rebuild can simply be run again.
 */
import { sleep } from '@ottla/base'
import { type ConsumerRecord, type Kafka, KafkaError, partial, readRanges } from '@ottla/client'
import { ManifestStore, memberHosts, partTopic } from './manifest.ts'
import { type PlannedRebuild, type RebuildPlan, resolveTargets } from './rebuild-plan.ts'
import { markReplayedLetters } from './replayed-letters.ts'

const POLL_INTERVAL_MS = 500
/** Longer than the default session timeout, after which a killed instance leaves its group. */
const STOP_TIMEOUT_MS = 90_000
/** An application that has had no members for this long has failed, or was stopped. */
const ABSENCE_TIMEOUT_MS = 120_000
const TOMBSTONES_PER_SEND = 10_000

/** `whileStopped` runs once the internal topics are deleted. Rejects with a KafkaError. */
export async function executeRebuild(
  kafka: Kafka,
  plan: RebuildPlan,
  whileStopped: () => Promise<void>,
): Promise<void> {
  const { groups, topics } = kafka.admin()
  const declared = plan.applications.filter(({ manifest }) => manifest !== null)
  const stores = declared.map(({ id }) => new ManifestStore(kafka, id))
  const before = await Promise.all(stores.map((store) => store.read()))
  try {
    for (const store of stores) await store.write('rebuild', plan.request)
    for (const { id } of plan.applications) await untilStopped(kafka, id)
    for (const [index, store] of stores.entries()) {
      if (JSON.stringify((await store.read()).manifest) === JSON.stringify(declared[index]!.manifest)) continue
      throw new KafkaError(
        'INVALID_REQUEST',
        `a new version of ${declared[index]!.id} has started since the plan was made`,
      )
    }
  } catch (error) {
    for (const [index, store] of stores.entries()) {
      await store.write('rebuild', before[index]!.rebuild).catch(() => {})
    }
    throw error
  }
  for (const application of plan.applications) await resetState(kafka, application)
  for (const topic of plan.truncated) {
    const ends = await kafka.admin().offsets.list(topic, 'end')
    await topics.deleteRecords(ends)
    // Otherwise its readers would take the deleted records for input that they have missed.
    for (const { id, targets } of plan.applications) {
      if (targets.has(topic)) await groups.commit(id, ends)
    }
  }
  for (const topic of plan.tombstoned) await deleteKeys(kafka, topic)
  await whileStopped()
  for (const [index, store] of stores.entries()) {
    await store.write('manifest', { ...declared[index]!.manifest!, isReset: true })
  }
  for (const store of stores.toReversed()) await store.write('rebuild', null)
}

async function untilStopped(kafka: Kafka, groupId: string): Promise<void> {
  const { clock } = kafka.engine.world
  for (const deadline = clock.monotonic() + STOP_TIMEOUT_MS; ; await sleep(clock, POLL_INTERVAL_MS)) {
    const hosts = [...new Set(await memberHosts(kafka, groupId))]
    if (hosts.length === 0) return
    if (clock.monotonic() < deadline) continue
    const message = `${groupId} still has members on ${hosts.join(', ')}, which must be Java or older instances. Stop them first`
    throw new KafkaError('NON_EMPTY_GROUP', message)
  }
}

async function resetState(kafka: Kafka, application: PlannedRebuild): Promise<void> {
  const { id, targets, internalTopics } = application
  const { groups, topics } = kafka.admin()
  // Commit first, because the coordinator refuses if a member has joined meanwhile. Commit unchanged offsets too,
  // because that clears the watermarks in their metadata.
  const stale = (await groups.committed(id)).filter(({ topic }) => internalTopics.includes(topic))
  const starts = await resolveTargets(kafka, id, targets)
  await groups.commit(id, [...starts, ...stale.map((partition) => ({ ...partition, offset: 0, metadata: '' }))])
  await markReplayedLetters(kafka, application, starts)
  if (internalTopics.length === 0) return
  const { failed } = await partial(topics.delete(internalTopics))
  for (const error of failed.values()) {
    if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
  }
  // A broker that has not yet learned of the deletion would serve the old state to an instance that starts.
  await topics.untilDeleted(internalTopics)
}

/** A tombstone has the timestamp of its record, so that a versioned table lets the recomputed value replace it. */
async function deleteKeys(kafka: Kafka, topic: string): Promise<void> {
  await using producer = kafka.producer({ traced: 'none', allowAutoTopicCreation: false })
  for (const range of await kafka.admin().offsets.ranges(topic)) {
    const live = new Map<string, Pick<ConsumerRecord, 'timestamp' | 'headers'>>()
    const collect = async (records: readonly ConsumerRecord[]): Promise<null> => {
      for (const { key, value, timestamp, headers } of records) {
        if (value === null) live.delete(key?.toString('latin1') ?? '')
        else if (key !== null) live.set(key.toString('latin1'), { timestamp, headers })
      }
      return null
    }
    await readRanges(kafka, [range], collect, { isolationLevel: 'read_committed' })
    const { partition } = range
    const tombstones = Array.from(live, ([key, rest]) => ({
      key: Buffer.from(key, 'latin1'),
      value: null,
      partition,
      ...rest,
    }))
    for (let at = 0; at < tombstones.length; at += TOMBSTONES_PER_SEND) {
      await producer.sendBatch(topic, tombstones.slice(at, at + TOMBSTONES_PER_SEND))
    }
  }
}

export interface RebuildProgress {
  /** In offsets. `total` grows when the inputs are done, by what is left in the repartition topics. */
  readonly done: number
  readonly total: number
}

/** Resolves when the application has processed the records that its inputs have now. Rejects if it stops. */
export async function followRebuild(
  kafka: Kafka,
  { id, offsets: starts }: PlannedRebuild,
  onProgress: (progress: RebuildProgress) => void,
): Promise<void> {
  const { clock } = kafka.engine.world
  const { groups, offsets } = kafka.admin()
  const store = new ManifestStore(kafka, id)
  let runningAt = clock.monotonic()
  const pause = async (): Promise<void> => {
    await sleep(clock, POLL_INTERVAL_MS)
    if ((await memberHosts(kafka, id)).length > 0) runningAt = clock.monotonic()
    if (clock.monotonic() - runningAt < ABSENCE_TIMEOUT_MS) return
    throw new KafkaError('TIMED_OUT', `no instance of ${id} is running. Its rebuild continues when one starts`)
  }
  let { manifest } = await store.read()
  for (; manifest?.isReset !== false; { manifest } = await store.read()) await pause()
  const repartitions = manifest.parts.filter(({ type }) => type === 'repartition').sort((a, b) => a.depth - b.depth)
  const inputs = manifest.inputs.flatMap(({ topic, roles }) => (roles.includes('global') ? [] : topic))
  const offsetIn = (
    list: readonly { topic: string; partition: number; offset: number }[],
    { topic, partition }: { topic: string; partition: number },
  ): number | undefined => list.find((entry) => entry.topic === topic && entry.partition === partition)?.offset
  let finished = 0
  for (const stage of [inputs, ...repartitions.map((part) => [partTopic(id, part)])]) {
    const [firsts, ends] = [await offsets.list(stage, 'start'), await offsets.list(stage, 'end')]
    const from = stage === inputs ? starts : await groups.committed(id)
    const remaining = (positions: typeof firsts | typeof from): number =>
      ends.reduce(
        (sum, end) => sum + Math.max(0, end.offset - Math.max(offsetIn(positions, end) ?? 0, offsetIn(firsts, end)!)),
        0,
      )
    const total = finished + remaining(from)
    for (; ; await pause()) {
      const done = total - remaining(await groups.committed(id))
      onProgress({ done, total })
      if (done >= total) break
    }
    finished = total
  }
}
