import { type Engine, fetchBatches, KafkaError } from '@ottla/client'
import { batchError, isControlBatch, lastOffsetOf, nextBatch, readRecords } from '@ottla/protocol'
import { ApiError } from '../http/route.ts'
import type { Payload, RecordReader, SchemaText, WholeRecord } from '../record-types.ts'
import { internalText } from '../search/internal-topics.ts'
import { type SchemaTexts, schemaHeader } from '../search/schema-texts.ts'
import type { Round } from '../watch/round.ts'

interface Place {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** The page shows so much at once. The rest can be loaded. */
const SHOWN_BYTES = 64 * 1024

export async function wholeRecord(
  engine: Engine,
  round: Round,
  texts: SchemaTexts,
  place: Place,
  isWhole: boolean,
  signal: AbortSignal,
): Promise<WholeRecord> {
  const { topic, partition, offset } = place
  const { bytes } = await fetchBatches(engine, place, offset, 1, { signal }).catch((error: unknown) => {
    throw error instanceof KafkaError && error.code === 'OFFSET_OUT_OF_RANGE' ? missing(place) : error
  })
  const limit = isWhole ? Infinity : SHOWN_BYTES
  for (let at = 0, size = nextBatch(bytes, 0); size > 0; at += size, size = nextBatch(bytes, at)) {
    if (lastOffsetOf(bytes, at) < offset) continue
    const problem = batchError(bytes, at, at + size)
    if (problem !== null) throw new ApiError(422, 'CORRUPT_MESSAGE', `The record is damaged: ${problem}`)
    const { records, error } = readRecords(bytes, at)
    if (error !== null) throw new ApiError(422, 'CORRUPT_MESSAGE', `The record is damaged: ${error}`)
    const found = isControlBatch(bytes, at) ? undefined : records.find((record) => record.offset === offset)
    if (found === undefined) break
    const { headers } = found
    const decoded = (part: 'key' | 'value'): SchemaText | string | null =>
      internalText(topic, found, part) ?? texts.read(found[part], schemaHeader(headers, part))
    // The first look finds out which schemas are needed.
    do for (const part of ['key', 'value'] as const) decoded(part)
    while (await texts.load())
    return {
      partition,
      offset: String(offset),
      time: found.timestamp < 0 ? null : found.timestamp,
      key: payload(found.key, limit, decoded('key')),
      value: payload(found.value, limit, decoded('value')),
      headers: headers.map(({ key, value }) => ({ name: key, value: payload(value, limit, null) })),
      readers: readersOf(round, { topic, partition, offset }),
    }
  }
  throw missing(place)
}

function missing({ topic, partition, offset }: Place): ApiError {
  return new ApiError(404, 'NOT_FOUND', `${topic} has no record ${partition}:${offset}. Maybe it has been deleted`)
}

function payload(bytes: Buffer | null, limit: number, read: SchemaText | string | null): Payload | null {
  const [decoded, problem] = typeof read === 'string' ? [null, read] : [read, null]
  return bytes === null
    ? null
    : { size: bytes.length, decoded, problem, base64: bytes.subarray(0, limit).toString('base64') }
}

function readersOf({ groups }: Round, { topic, partition, offset }: Place): RecordReader[] {
  const readers: RecordReader[] = []
  for (const { groupId, lag } of groups.values()) {
    const read = lag?.find((one) => one.topic === topic && one.partition === partition)
    if (read === undefined) continue
    const next = read.committed ?? read.start
    readers.push({ group: groupId, before: next > offset ? null : String(offset - next) })
  }
  return readers
}
