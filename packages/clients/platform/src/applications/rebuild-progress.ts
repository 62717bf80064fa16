import { sleep } from '@ottla/base'
import { type Kafka, KafkaError } from '@ottla/client'
import { ManifestStore, memberHosts, partTopic } from './manifest.ts'
import type { PlannedRebuild } from './rebuild-plan.ts'

const POLL_INTERVAL_MS = 500
/** An application that has had no members for this long has failed, or was stopped. */
const ABSENCE_TIMEOUT_MS = 120_000

interface RebuildProgress {
  /** In offsets. `total` grows when the inputs are done, by what is left in the repartition topics. */
  readonly done: number
  readonly total: number
}

/** Resolves when the application has caught up, and has deleted its stale rows. Rejects if it stops. */
export async function followRebuild(
  kafka: Kafka,
  application: Pick<PlannedRebuild, 'id' | 'offsets'>,
  onProgress: (progress: RebuildProgress) => void,
): Promise<void> {
  await untilCaughtUp(kafka, application, onProgress)
  const [store, pause] = [new ManifestStore(kafka, application.id), createPause(kafka, application.id)]
  while ((await store.read()).staleRows !== null) await pause()
}

/** The returned function waits between two polls, and rejects once the application has been absent for too long. */
function createPause(kafka: Kafka, id: string, signal?: AbortSignal): () => Promise<void> {
  const { clock } = kafka.engine.world
  let runningAt = clock.monotonic()
  return async () => {
    await sleep(clock, POLL_INTERVAL_MS, signal)
    signal?.throwIfAborted()
    if ((await memberHosts(kafka, id)).length > 0) runningAt = clock.monotonic()
    if (clock.monotonic() - runningAt < ABSENCE_TIMEOUT_MS) return
    throw new KafkaError('TIMED_OUT', `no instance of ${id} is running. Its rebuild continues when one starts`)
  }
}

/** Resolves when the application has processed the records that its inputs have now. Rejects if it stops. */
export async function untilCaughtUp(
  kafka: Kafka,
  { id, offsets: starts }: Pick<PlannedRebuild, 'id' | 'offsets'>,
  onProgress: (progress: RebuildProgress) => void,
  signal?: AbortSignal,
): Promise<void> {
  const { groups, offsets } = kafka.admin()
  const [store, pause] = [new ManifestStore(kafka, id), createPause(kafka, id, signal)]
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
