/** The stored offsets of Debezium's connector: how far the binary log was read. */
import type { Fields } from '../../data/values.ts'

export interface MySqlPosition {
  readonly file: string
  /** Where the transaction begins. */
  readonly position: number
  /** The earlier transactions, as a string for `Gtids`. */
  readonly gtids: string
  /** The number of the last event of the transaction whose rows were sent, and how many of its rows. */
  readonly event: number
  readonly row: number
}

/** null: no snapshot was completed. */
export function mySqlPositionOf(offset: Fields | null): MySqlPosition | null {
  if (offset === null || (offset['snapshot'] ?? null) !== null) return null
  return {
    file: String(offset['file']),
    position: Number(offset['pos']),
    gtids: (offset['gtids'] as string | undefined) ?? '',
    event: Number(offset['event'] ?? 0),
    row: Number(offset['row'] ?? 0),
  }
}

export function mySqlOffsetOf({ file, position, gtids, event, row }: MySqlPosition, second: number): Fields {
  return {
    ts_sec: second,
    file,
    pos: position,
    ...(gtids === '' ? {} : { gtids }),
    ...(event === 0 ? {} : { event, row }),
  }
}
