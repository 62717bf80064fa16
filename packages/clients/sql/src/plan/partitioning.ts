/**
 * State that is keyed like its source usually needs no repartitioning. Assuming so, as ksqlDB does, silently splits a
 * key whose producers use different partitioners. Each record is therefore checked, and only misplaced ones are moved.
 */
import { partitionOfKey } from '@ottla/client'
import type { KStream, TableJoinOptions } from '@ottla/streams'
import { keyColumns, type Source } from '../catalog/source.ts'
import { BadRecord } from '../errors.ts'
import { fromKafka, toKafka } from '../formats/plain.ts'
import { keyOf, NULL_KEY } from '../functions/text.ts'
import type { Exchange } from './logical.ts'

/** Returns the partition of a topology key. Stored state depends on it. */
export type KeyPartitioner = (key: string, count: number) => number

/** Places keys where Kafka's default partitioner puts the source's records. Undefined if their bytes are unknown. */
export function sourcePartitioner(source: Source): KeyPartitioner | undefined {
  const encode = keyEncoder(source)
  return encode && ((key, count) => (key === NULL_KEY ? 0 : partitionOfKey(encode(key), count)))
}

/** Undefined if all records pass through the repartition topic. */
export function partitionerFor(exchange: Exchange | null, source: Source): KeyPartitioner | undefined {
  if (exchange === 'single partition') return () => 0
  return exchange === 'source key' ? sourcePartitioner(source) : undefined
}

/** Lets a join see whether a record with a `KAFKA` key has to wait for its table row, before the record is decoded. */
export function lookupKeyOf(source: Source, partitioner: KeyPartitioner): TableJoinOptions<unknown>['lookupKey'] {
  const { type } = keyColumns(source)[0]!
  return (bytes, partition, count) => {
    try {
      const key = keyOf([fromKafka(bytes, type)])
      return partitioner(key, count) === partition ? Buffer.from(key) : null
    } catch (error) {
      // The reader will reject this record.
      if (error instanceof BadRecord) return null
      throw error
    }
  }
}

function keyEncoder(source: Source): ((key: string) => Buffer) | undefined {
  const { format, isUnwrapped } = source.key
  if (format === 'AUTO') return (key) => Buffer.from(key)
  const [column, ...others] = keyColumns(source)
  if (column === undefined || others.length > 0 || !['STRING', 'INTEGER', 'BIGINT'].includes(column.type.kind)) {
    return undefined
  }
  const { type } = column
  if (format === 'KAFKA') return (key) => toKafka(type.kind === 'INTEGER' ? Number(key) : key, type)
  if (format === 'JSON' && isUnwrapped === true) {
    return (key) => Buffer.from(type.kind === 'STRING' ? JSON.stringify(key) : key)
  }
  return undefined
}

/** Without a partitioner, all records pass through the repartition topic. */
export function repartition<V>(
  stream: KStream<string, V>,
  name: string,
  partitioner: KeyPartitioner | undefined,
): KStream<string, V> {
  if (partitioner === undefined) return stream.repartition({ name })
  return stream.repartition({
    name,
    keepsLocalRecords: true,
    partitioner: (key, _value, count) => partitioner(key, count),
  })
}
