/**
 * Executes a rebuild. Its marker keeps all instances out of the group from before the first change until after the
 * last, so none ever sees offsets and state that disagree, and an interrupted rebuild can simply be run again.
 */
import { sleep } from '@ottla/base'
import { type Kafka, KafkaError, partial } from '@ottla/client'
import { ManifestStore, memberHosts, type TopicOffsets } from './manifest.ts'
import { type PlannedRebuild, type RebuildPlan, resolveTargets } from './rebuild-plan.ts'
import { markReplayedLetters } from './replayed-letters.ts'
import { deleteRows } from './stale-rows.ts'

const POLL_INTERVAL_MS = 500
/** Longer than the default session timeout, after which a killed instance leaves its group. */
const STOP_TIMEOUT_MS = 90_000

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
  await deleteRows(kafka, await endsOf(kafka, plan.tombstoned))
  await whileStopped()
  for (const [index, store] of stores.entries()) {
    const manifest = declared[index]!.manifest!
    const endsAmong = (topics: readonly string[]): Promise<TopicOffsets> =>
      endsOf(
        kafka,
        topics.filter((topic) => manifest.outputs.includes(topic)),
      )
    const ends = await endsAmong(plan.reconciled)
    const after = declared.slice(0, index + 1).map(({ id }) => id)
    await store.write('staleRows', Object.keys(ends).length === 0 ? null : { ends, after, isDue: false })
    await store.write('truncatedOutputs', { ...before[index]!.truncatedOutputs, ...(await endsAmong(plan.truncated)) })
    await store.write('manifest', { ...manifest, isReset: true })
  }
  for (const store of plan.applications.map(({ id }) => new ManifestStore(kafka, id))) {
    if ((await store.read()).inexact !== null) await store.write('inexact', null)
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

async function endsOf(kafka: Kafka, topics: readonly string[]): Promise<TopicOffsets> {
  const ends = topics.length === 0 ? [] : await kafka.admin().offsets.list(topics, 'end')
  const byTopic = Map.groupBy(
    ends.toSorted((a, b) => a.partition - b.partition),
    ({ topic }) => topic,
  )
  return Object.fromEntries(Array.from(byTopic, ([topic, list]) => [topic, list.map(({ offset }) => offset)]))
}
