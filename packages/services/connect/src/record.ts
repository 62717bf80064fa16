import type { Data } from './data/schema.ts'

export interface Header {
  readonly key: string
  readonly data: Data
}

/** A record between a connector and a topic. */
export interface ConnectRecord {
  readonly topic: string
  /** null if the producer chooses the partition. */
  readonly partition: number | null
  readonly key: Data
  readonly value: Data
  readonly headers: readonly Header[]
  /** In epoch milliseconds. If null, the producer uses the current time. */
  readonly timestamp: number | null
  /** Only for sink records. */
  readonly offset?: number
}
