import { silentLogger } from '@ottla/base'
import type { PartitionOffset } from '@ottla/client'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { RecordQueue } from '../cluster/record-queue.ts'
import { StreamsBuilder, TimeWindows } from '../index.ts'
import { Lineage } from './lineage.ts'
import { type Progress, partitionKey } from './progress.ts'
import { StreamTimeMembers } from './stream-time-members.ts'
import { WatermarkTracker } from './watermark-tracker.ts'

/** Partition 0 of the source is at the time 900. A member without watermarks reads partition 1. */
function setUp() {
  const builder = new StreamsBuilder()
  builder
    .stream('clicks')
    .groupBy(() => 'all')
    .windowedBy(new TimeWindows({ sizeMs: 10 }))
    .emitStrategy('onWindowClose')
    .count()
  const lineage = new Lineage(builder.build(), 'app')
  const repartitioned = new RecordQueue(lineage.topics[1]!, 0)
  const other = { topic: 'clicks', partition: 1, offset: 10, watermark: -1, time: -1, usesStreamTime: true }
  const all = [
    { topic: 'clicks', partition: 0, offset: 10, watermark: 900, time: 900 },
    other,
    { topic: repartitioned.topic, partition: 0, offset: 10, watermark: -1, time: -1 },
  ]
  const writers = { has: () => false, idsOf: () => '', isInterleaved: async () => false }
  const progress: Progress = {
    lineage,
    writers: writers as unknown as Progress['writers'],
    commits: async () => (partition) => all.find((commit) => partitionKey(commit) === partitionKey(partition))!,
    endOffsets: async () => all as unknown as PartitionOffset[],
  }
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  const inputs = new Map([[partitionKey(repartitioned), repartitioned]])
  const members = new StreamTimeMembers(lineage, silentLogger)
  const tracker = new WatermarkTracker({ clock, logger: silentLogger }, progress, inputs, 1000, Infinity, members)
  const run = (onPoll: () => unknown, ms: number) =>
    Promise.race([tracker.run(new AbortController().signal, onPoll), clock.runFor(ms)])
  return { other, repartitioned, run }
}

it('advances past an idle partition of a member without watermarks', async () => {
  const { repartitioned, run } = setUp()
  await run(() => {}, 3000)
  expect(repartitioned.watermarks.take(10)).toBe(900)
})

it('fails if a busy member without watermarks keeps holding back final results', async () => {
  const { other, repartitioned, run } = setUp()
  await expect(run(() => other.offset++, 11 * 60_000)).rejects.toThrow('partition 1 of "clicks" uses no watermarks')
  expect(repartitioned.watermarks.take(10)).toBe(-1)
})
