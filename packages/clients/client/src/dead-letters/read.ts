/** Reads the committed records of dead letter topics. */
import type { OffsetRange } from '../admin/offsets.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import type { Engine } from '../engine/engine.ts'
import { committedRecords } from '../read/committed-records.ts'
import { type Failure, failureOf } from './headers.ts'

/** A record of a dead letter topic. `partition` and `offset` are its position in that topic. */
export interface DeadLetter extends Failure {
  readonly partition: number
  readonly offset: number
  /** When it was moved to the dead letter topic, in ms since the epoch. */
  readonly timestamp: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
  /** @internal Why the record was only partly decoded. Such a record is not redriven. */
  readonly problem?: string
}

/** Yields all committed records of a range, in order, or throws. The console decodes them in another thread. */
export type DeadLetterSource = (range: OffsetRange) => AsyncIterable<readonly DeadLetter[]>

/** Throws CORRUPT_MESSAGE at a batch that cannot be read. */
export async function* readDeadLetters(
  engine: Engine,
  range: OffsetRange,
  options: AdminCallOptions,
): AsyncGenerator<DeadLetter[]> {
  for await (const records of committedRecords(engine, range, options)) yield records.map(toDeadLetter)
}

function toDeadLetter({ partition, offset, timestamp, key, value, headers: byName }: ConsumerRecord): DeadLetter {
  const headers = Object.entries(byName).flatMap(([name, all]) => [all].flat().map((value) => ({ key: name, value })))
  return { partition, offset, timestamp, ...failureOf(headers), key, value, headers }
}
