/**
 * Each topic of a join reaches the join at its own speed. So the first topic waits until the existing records of the
 * others are in the state. Otherwise its records would miss their partners.
 */
import { sleep } from '@ottla/base'
import { type Kafka, KafkaError, type PartitionOffset, type TopicPartition } from '@ottla/client'

const POLL_MS = 200

/** Resolves when the application has stored all records before `ends`, or at the signal. */
export async function untilStored(
  kafka: Kafka,
  applicationId: string,
  ends: readonly PartitionOffset[],
  signal: AbortSignal,
): Promise<void> {
  const { groups, offsets, topics } = kafka.admin()
  const isCommitted = async (wanted: readonly PartitionOffset[]): Promise<boolean> => {
    const committed = new Map((await groups.committed(applicationId)).map((one) => [nameOf(one), one.offset]))
    return wanted.every((one) => (committed.get(nameOf(one)) ?? 0) >= one.offset)
  }
  const repartitionEnds = async (): Promise<readonly PartitionOffset[]> => {
    const names = (await topics.list({ internal: true })).map(({ name }) => name)
    const own = names.filter((name) => name.startsWith(`${applicationId}-join-`) && name.endsWith('-repartition'))
    return await offsets.list(own, 'end')
  }
  let later: readonly PartitionOffset[] | null = null
  while (!signal.aborted) {
    try {
      if (later === null && (await isCommitted(ends))) later = await repartitionEnds()
      if (later !== null && (await isCommitted(later))) return
    } catch (error) {
      // The application itself reports a failure that lasts.
      if (!(error instanceof KafkaError)) throw error
    }
    await sleep(kafka.engine.world.clock, POLL_MS)
  }
}

function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`
}
