import { sleep } from '@ottla/base'
import { sqlApplicationOf } from '@ottla/base/system-topics'
import { type Kafka, KafkaError, type PartitionOffset, type TopicPartition } from '@ottla/client'
import { boundsOf } from './history.ts'

const POLL_MS = 50
const MAX_POLL_MS = 500

/**
 * Resolves when the application has processed the records that these topics have now, or on abort. They may pass
 * several repartition topics, sequentially.
 */
export async function untilProcessed(
  kafka: Kafka,
  applicationId: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { groups, offsets, topics } = kafka.admin()
  let waitMs = POLL_MS
  const poll = async <T>(request: () => Promise<T | null>): Promise<T | null> => {
    while (!signal.aborted) {
      // The application itself reports persistent failures.
      const found = await request().catch((error: unknown) =>
        error instanceof KafkaError ? null : Promise.reject(error as Error),
      )
      if (found !== null) return found
      await sleep(kafka.engine.world.clock, waitMs)
      waitMs = Math.min(MAX_POLL_MS, waitMs + 10)
    }
    return null
  }
  const untilCommitted = (targets: readonly PartitionOffset[] | null): Promise<unknown> =>
    poll(async () => {
      const committed = new Map((await groups.committed(applicationId)).map((one) => [nameOf(one), one.offset]))
      return targets!.every((one) => (committed.get(nameOf(one)) ?? 0) >= one.offset) || null
    })
  await untilCommitted(
    await poll(async () => (await Promise.all(names.map((name) => boundsOf(kafka, name)))).flatMap(({ ends }) => ends)),
  )
  const all = (await poll(() => topics.list({ internal: true }))) ?? []
  const repartitionTopics = all
    .map(({ name }) => name)
    .filter((name) => sqlApplicationOf(name) === applicationId && /-(?:repartition|topic)$/.test(name))
  for (const _round of repartitionTopics) await untilCommitted(await poll(() => offsets.list(repartitionTopics, 'end')))
}

function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`
}
