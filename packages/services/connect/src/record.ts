import type { Data } from './data/schema.ts'

export interface Header {
  readonly key: string
  readonly data: Data
}

/** A record between a connector and a topic. */
export interface ConnectRecord {
  readonly topic: string
  /** null: the producer chooses the partition. */
  readonly partition: number | null
  readonly key: Data
  readonly value: Data
  readonly headers: readonly Header[]
  /** In ms since 1970. null: the time at which the record is written. */
  readonly timestamp: number | null
  /** Only for records that come from a topic. */
  readonly offset?: number
}
