import type { Kafka, PartitionOffset } from '@ottla/client'
import type { PartitionRange } from '@ottla/client/internal'
import type { Select, SourceName, Start } from '../language/syntax.ts'
import type { Source } from '../plan/scope.ts'
import type { RecordReader } from './records.ts'
import { shapeOf } from './sample.ts'

/** A topic that a query reads, with its existing records. */
export interface Input extends Source {
  readonly starts: readonly PartitionOffset[]
  readonly ends: readonly PartitionOffset[]
}

/** The first one is that of `from`. */
export async function inputsOf(kafka: Kafka, { from, joins }: Select, reader: RecordReader): Promise<Input[]> {
  const { offsets } = kafka.admin()
  const inputs: Input[] = []
  for (const name of [from, ...joins.map(({ source }): SourceName => source)]) {
    const { topic } = name
    const [starts, ends] = await Promise.all([
      offsets.list([topic], 'start'),
      // The records of an open transaction come later.
      offsets.list([topic], 'end', { isolation: 'committed' }),
    ])
    inputs.push({ ...name, starts, ends, shape: await shapeOf(kafka, starts, ends, reader) })
  }
  return inputs
}

/** The existing records of a topic, beginning at `start`. */
export async function historyOf(kafka: Kafka, { starts, ends }: Input, start: Start): Promise<PartitionRange[]> {
  let first = start === 'now' ? ends : starts
  if (typeof start === 'object') {
    const time = kafka.engine.world.clock.now() - start.agoMs
    first = await kafka.admin().offsets.list(ends, time)
  }
  return ends.map(({ topic, partition, offset }, at) => ({ topic, partition, from: first[at]!.offset, to: offset }))
}
