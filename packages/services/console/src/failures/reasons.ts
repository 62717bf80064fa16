/** Why the records of a dead letter topic have failed. */
import type { Failures } from '../record-types.ts'
import { ReasonCounts } from './counts.ts'
import { type ReadTools, rangesNow, readDeadLetters } from './read.ts'

export async function failuresOf(tools: ReadTools, topic: string): Promise<Failures> {
  const counts = new ReasonCounts()
  const ranges = await rangesNow(tools.kafka, topic)
  for await (const { reasons } of readDeadLetters(tools, ranges, { only: null, isCopying: false })) {
    for (const reason of reasons) counts.add(reason)
  }
  return { reasons: counts.list() }
}
