/** Reads everything at the end: every partition from start to end, every committed offset, every topic. */
import { FINAL_READER } from '../checkers/checker.ts'
import { Admin } from '../client/admin.ts'
import { Client } from '../client/client.ts'
import { Consumer, FULL_FETCH_VERSIONS } from '../client/consumer.ts'
import { OffsetsClient } from '../client/offsets.ts'
import type { History, OffsetsOp, Op, PartitionRef } from '../history.ts'
import type { World } from '../world.ts'
import type { Topics } from './topics.ts'

const READ_BYTES = 1 << 20
/** The number of attempts without progress before reading fails. A healthy node responds immediately. */
const MAX_ATTEMPTS = 100

/** A node does not respond although all faults have ended. */
export class NoProgressError extends Error {
  override name = 'NoProgressError'
}

export async function readAll(
  world: World,
  history: History,
  topics: Topics,
  groups: readonly string[],
): Promise<void> {
  const client = new Client(world, FINAL_READER)
  const offsets = new OffsetsClient(client, history)
  for (const at of topics.partitions()) {
    const start = await fetchOffset(client, offsets, at, 'earliest')
    const end = await fetchOffset(client, offsets, at, 'latest')
    await readPartition(client, history, offsets, at, start, end)
    for (const group of groups) await readCommitted(client, offsets, at, group)
  }
  // Do this last, because its history index marks the end of the final read.
  await new Admin(client, history).listTopics(true)
  client.close()
}

async function fetchOffset(
  client: Client,
  offsets: OffsetsClient,
  partition: PartitionRef,
  target: OffsetsOp['offsetSpec'],
): Promise<number> {
  let op: Op<OffsetsOp>
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    op = await offsets.listOffsets(partition, target)
    if (op.outcome === 'ok') return op.offset
    await client.pause(200)
  }
  throw new NoProgressError(
    `failed to fetch the ${target} offset of ${partition.topic}-${partition.partition}: ${op!.error}`,
  )
}

/** Resolves when the coordinator has responded. Throws NoProgressError. */
export async function readCommitted(
  client: Client,
  offsets: OffsetsClient,
  partition: PartitionRef,
  group: string,
): Promise<void> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    if ((await offsets.committed(partition, group)).outcome === 'ok') return
    await client.pause(200)
  }
  throw new NoProgressError(
    `failed to fetch the committed offset of group ${group} for ${partition.topic}-${partition.partition}`,
  )
}

async function readPartition(
  client: Client,
  history: History,
  offsets: OffsetsClient,
  partition: PartitionRef,
  start: number,
  end: number,
): Promise<void> {
  const consumer = new Consumer(client, history, FULL_FETCH_VERSIONS)
  consumer.seek(partition, start)
  for (let idle = 0; consumer.position(partition)! < end;) {
    const before = consumer.position(partition)!
    const [read] = await consumer.fetch({
      maxWaitMs: 100,
      maxBytes: READ_BYTES,
      partitionMaxBytes: READ_BYTES,
      final: true,
    })
    idle = consumer.position(partition)! > before ? 0 : idle + 1
    if (idle > 0) await client.pause(100)
    // Stop here so that this does not loop for ever. The checkers report the missing records.
    if (idle === MAX_ATTEMPTS) return
    if (read?.error !== 'OFFSET_OUT_OF_RANGE') continue
    const later = await fetchOffset(client, offsets, partition, 'earliest')
    if (later <= before) return
    consumer.seek(partition, later)
  }
}
