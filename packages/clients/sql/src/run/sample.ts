import type { Kafka, PartitionOffset } from '@ottla/client'
import { readRanges } from '@ottla/client/internal'
import type { Value } from '../language/syntax.ts'
import { Shape } from '../plan/shape.ts'
import type { RecordReader } from './records.ts'

/** So many records of each partition show which fields a topic has. */
const SAMPLE = 50

/** Reads the last records of a topic. null if it has none. */
export async function shapeOf(
  kafka: Kafka,
  starts: readonly PartitionOffset[],
  ends: readonly PartitionOffset[],
  reader: RecordReader,
): Promise<Shape | null> {
  const ranges = ends.map(({ topic, partition, offset }, at) => ({
    topic,
    partition,
    from: Math.max(starts[at]!.offset, offset - SAMPLE),
    to: offset,
  }))
  const values: Value[] = []
  await readRanges(kafka, ranges, async (records) => {
    for (const { topic, value, headers } of records) values.push(value && (await reader.value(topic, value, headers)))
    return null
  })
  return Shape.of(values)
}
