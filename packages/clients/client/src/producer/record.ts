import { type OptionRules, option } from '@ottla/base'
import type { Encoded } from '../topic.ts'
import { COMPRESSION_RULE, type CompressionName } from './options.ts'

/** A record to send. */
export interface ProducerRecord<K = Encoded, V = Encoded> {
  /** Records with the same key go to the same partition, in order. */
  readonly key?: K | null
  /** null deletes the key from a compacted topic (a tombstone). */
  readonly value: V | null
  /** Use an array for several headers with the same name. */
  readonly headers?: Readonly<Record<string, Encoded | null | readonly (Encoded | null)[]>> | undefined
  /** The default depends on the key. Without a key, the producer chooses any partition. */
  readonly partition?: number | undefined
  /** In ms since the epoch. Default: now. */
  readonly timestamp?: number | bigint | undefined
}

/** A serialized record with its destination. */
export interface AddressedRecord {
  readonly topic: string
  readonly record: ProducerRecord
}

/** The most that the lengths of a header's name and value take. */
const HEADER_OVERHEAD_BYTES = 10

/** The bytes of the key, the value and the headers, before compression. */
export function sizeOfRecord({ key, value, headers = {} }: ProducerRecord): number {
  let bytes = Buffer.byteLength(key ?? '') + Buffer.byteLength(value ?? '')
  for (const [name, values] of Object.entries(headers)) {
    for (const header of [values].flat()) {
      bytes += HEADER_OVERHEAD_BYTES + Buffer.byteLength(name) + Buffer.byteLength(header ?? '')
    }
  }
  return bytes
}

/** Options for the records of one call. */
export interface RecordOptions {
  /** Default: the compression of the producer. */
  readonly compression?: CompressionName
}

export interface SendOptions extends RecordOptions {
  /** When this signal aborts, the call rejects. The record may still be stored. */
  readonly signal?: AbortSignal
}

export const SEND_OPTIONS: OptionRules<SendOptions> = { compression: COMPRESSION_RULE, signal: option.signal }
