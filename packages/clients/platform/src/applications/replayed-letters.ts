/** A replay processes the originals of dead letters again, so redriving those letters would apply them twice. */
import { sleep } from '@ottla/base'
import { type DeadLetter, type Kafka, KafkaError, type PlannedOffset } from '@ottla/client'
import { originalPartitionOf, STREAMS_HEADER } from '@ottla/client/dead-letter-headers'
import { couldBeInternal } from './manifest.ts'
import type { PlannedRebuild } from './rebuild-plan.ts'

const POLL_INTERVAL_MS = 200
const TRANSACTION_WAIT_MS = 90_000

/** Records them as redriven. Call while the application is stopped, with the offsets at which it will start. */
export async function markReplayedLetters(
  kafka: Kafka,
  { id, manifest, intermediateTopics }: PlannedRebuild,
  starts: readonly PlannedOffset[],
): Promise<void> {
  const isReplayed = ({ origin, headers }: DeadLetter): boolean => {
    // The reset discards the timers, and the records that the application has written for itself.
    if (!origin || couldBeInternal(origin, id) || intermediateTopics.includes(origin)) return true
    const partition = originalPartitionOf(headers)
    const offset = headers.findLast(({ key }) => key === STREAMS_HEADER.offset)?.value
    const start = starts.find((each) => each.topic === origin && each.partition === partition)
    return start !== undefined && Number(Buffer.from(offset ?? []).toString()) >= start.offset
  }
  for (const topic of manifest?.deadLetterTopics ?? []) {
    try {
      await untilStable(kafka, topic)
      await kafka.admin().deadLetters.redrive(topic, { group: id, filter: isReplayed, marksOnly: true })
    } catch (error) {
      const isDeleted = error instanceof KafkaError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION'
      if (!isDeleted || error.topic !== topic) throw error
    }
  }
}

/** An open transaction would hide the letters behind it. */
async function untilStable(kafka: Kafka, topic: string): Promise<void> {
  const { clock } = kafka.engine.world
  const { offsets } = kafka.admin()
  const ends = await offsets.list(topic, 'end', { isolation: 'uncommitted' })
  for (const deadline = clock.monotonic() + TRANSACTION_WAIT_MS; ; await sleep(clock, POLL_INTERVAL_MS)) {
    const ranges = await offsets.ranges(topic)
    const isHidden = ends.some((end) =>
      ranges.some(({ partition, to }) => partition === end.partition && to < end.offset),
    )
    if (!isHidden) return
    if (clock.monotonic() < deadline) continue
    throw new KafkaError('TIMED_OUT', `an open transaction hides dead letters in topic "${topic}"`, { topic })
  }
}
