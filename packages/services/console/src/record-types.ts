/** API types for records. This file may import only other API types. */
import type { Int64 } from './api-types.ts'

/** `open` means that the transaction of the record, or an earlier one in its partition, has not ended. */
export type TransactionState = 'committed' | 'aborted' | 'open'

/** The window of a key, in ms since 1970. */
export interface RecordWindow {
  readonly start: number
  /** Only a session stores its end. */
  readonly end: number | null
}

export interface RecordRow {
  readonly partition: number
  readonly offset: Int64
  /** In ms since 1970. null if the record has none. */
  readonly time: number | null
  /** The beginning of the key. Bytes that are not text look like `0x00ff`. null if there is no key. */
  readonly key: string | null
  /** Only with `keyWindow`. null if the key is masked or has no such window, in which case `key` is the whole key. */
  readonly window?: RecordWindow | null
  /** The beginning of the value. null for a tombstone. */
  readonly value: string | null
  /** The size of the value, in bytes. */
  readonly size: number
  readonly headers: number
  /** The values of the requested `columns`. null if the record lacks the field. */
  readonly fields?: readonly (string | null)[]
  /** Only in an export, which also has the whole key and value. */
  readonly allHeaders?: readonly { readonly name: string; readonly value: string | null }[]
  /** Why the record cannot be read. */
  readonly problem: string | null
  /** True if classified fields of the key or the value are replaced by `<MASKED>`. */
  readonly isMasked?: boolean
  /** Only if the record belongs to a transaction. */
  readonly transaction?: TransactionState
}

/** The outcome for a record that a live search sent while its transaction was open. */
export interface RecordOutcome {
  readonly partition: number
  readonly offset: Int64
  readonly transaction: TransactionState
}

/** One line of a search response. The counts are cumulative. */
export interface FoundRecords {
  /** Only the records found since the previous line. */
  readonly records: readonly RecordRow[]
  /** Only in a live search. */
  readonly decided?: readonly RecordOutcome[]
  /** A search that continues at `next` does not count these records again. */
  readonly searched: number
  readonly bytes: number
  /**
   * All records from the start of the search up to this time were searched. null if nothing was searched yet, or if
   * everything was.
   */
  readonly reached: number | null
  /** Records that a live search left out, because there were too many. */
  readonly skipped: number
  /** Partitions that could not be read completely. `next` omits them. */
  readonly leftOut: readonly SkippedPartition[]
  /** Set if some values with a schema id could not be decoded, so matches may be missing. Gives one of the reasons. */
  readonly undecoded: string | null
  /** True if the search has met records with masked fields. The filter sees only the masks. */
  readonly isMasked?: boolean
  /** Set if whole keys or values are masked, because the registry could not tell which fields are tagged. */
  readonly maskFailure?: string
  /** How the filter was understood, as a sentence. */
  readonly understood?: string
  /** The continuation cursor, to be passed as `after`. Empty when the search is complete. */
  readonly next: string
}

export interface SkippedPartition {
  readonly partition: number
  /** For example `broker 3 does not respond`. */
  readonly reason: string
}

/** A key or value, decoded with its schema. */
export interface SchemaText {
  /** For example `Avro schema 3`. */
  readonly schema: string
  readonly text: string
}

/** Key, value or header. */
export interface Payload {
  readonly size: number
  /** null if there is no schema, or if the registry does not have it. */
  readonly decoded: SchemaText | null
  /** Why bytes that seem to have a schema are not decoded. */
  readonly problem: string | null
  /** The bytes in base64. Only the beginning if `size` is larger. */
  readonly base64: string
  /** True if classified fields are replaced by `<MASKED>`. Then `size` and `base64` are those of the masked text. */
  readonly isMasked?: boolean
}

export interface WholeRecord {
  readonly partition: number
  readonly offset: Int64
  readonly time: number | null
  readonly key: Payload | null
  /** As in `RecordRow`. */
  readonly window?: RecordWindow | null
  readonly value: Payload | null
  readonly headers: readonly { readonly name: string; readonly value: Payload | null }[]
  readonly readers: readonly RecordReader[]
  /** null if the record belongs to no transaction. */
  readonly transaction: TransactionState | null
}

/** A group that reads the partition of a record. */
export interface RecordReader {
  readonly group: string
  /**
   * Records that the group must read before this one. null if its position is after this one: it has read or skipped
   * the record.
   */
  readonly before: Int64 | null
}

/** A histogram of a topic's records over time. */
export interface Volume {
  /** The start of the first bar, in ms since 1970. */
  readonly from: number
  /** The duration of a bar. */
  readonly barMs: number
  /** Offsets of all partitions in each bar. Compaction and transactions leave gaps, so there may be fewer records. */
  readonly bars: readonly number[]
}

export interface TopicSchema {
  /** null if the topic has none. */
  readonly id: number | null
  readonly text: string
  /** Why no schema is available. */
  readonly problem: string | null
  /** True if the topic may have a schema that could not be found. */
  readonly isUnknown: boolean
  /** Set if no schema was found although the topic's latest values name one, or are all binary. */
  readonly hasEncodedValues?: boolean
}

export interface ProtoFile {
  /** Imports are matched by this name. */
  readonly name: string
  readonly text: string
}

export interface ProtoUpload {
  /** The value for the parameter `proto` of a search. */
  readonly id: string
  /** The full names of all messages. */
  readonly messages: readonly string[]
}

/** How the console writes a key that is entered as text. */
export interface KeyFormat {
  /** null if the key is written as it is. */
  readonly schemaId: number | null
  /** Why the console refuses such a key. */
  readonly problem: string | null
}

export interface SampleValue {
  readonly schemaId: number
  /** JSON that fits the schema. */
  readonly text: string
}

export interface WrittenRecords {
  /** The position of the first record. The offset is null if the broker does not report it. */
  readonly partition: number
  readonly offset: Int64 | null
  readonly records: number
  readonly ms: number
  /** Why the dead letter could not be marked as redriven. */
  readonly notStored?: string
}

/** Why the records of a dead letter topic have failed. The reason with the most waiting records is the first. */
export interface Failures {
  readonly reasons: readonly FailureReason[]
}

export interface FailureReason {
  /** The group that failed. null if no header names it. */
  readonly group: string | null
  /** The original topic. null if no header names it. */
  readonly origin: string | null
  /** The error, with ids and numbers other than status codes replaced by `…`. null if no header contains it. */
  readonly reason: string | null
  readonly waiting: number
  readonly redriven: number
  /** The time of the newest record, in ms since 1970. */
  readonly newest: number
}

export interface RedriveProgress {
  readonly redriven: number
  /** The records that cannot be redriven in this way. They keep waiting. */
  readonly skipped: readonly SkippedRecords[]
  readonly deleted: boolean
  readonly isDone: boolean
}

export interface SkippedRecords {
  readonly reason: string
  readonly records: number
}

export interface TopicReaders {
  readonly groups: readonly string[]
}
