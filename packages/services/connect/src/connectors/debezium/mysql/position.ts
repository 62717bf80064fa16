/** The stored offsets of Debezium's connector: how far the binary log was read. */
import type { Fields } from '../../../data/values.ts'

export interface MySqlPosition {
  readonly file: string
  /** Where the transaction begins. */
  readonly position: number
  /** The earlier transactions, as a string for `Gtids`. */
  readonly gtids: string
  /** The index of the last sent event within the transaction, and the number of its rows that were sent. */
  readonly event: number
  readonly row: number
  /** The schema history where the transaction begins. Empty: there is none yet. */
  readonly history: string
}

/**
 * The history is embedded in the offset, so both are committed atomically. It records its own log position, because
 * users can edit offsets. Debezium ignores the field.
 */
const HISTORY_FIELD = 'ottla_schema_history'

/** null if no snapshot was completed. */
export function mySqlPositionOf(offset: Fields | null): MySqlPosition | null {
  if (offset === null || (offset['snapshot'] ?? null) !== null) return null
  const positionPrefix = `${String(offset['file'])}:${Number(offset['pos'])}:`
  const history = (offset[HISTORY_FIELD] as string | undefined) ?? ''
  return {
    history: history.startsWith(positionPrefix) ? history.slice(positionPrefix.length) : '',
    file: String(offset['file']),
    position: Number(offset['pos']),
    gtids: (offset['gtids'] as string | undefined) ?? '',
    event: Number(offset['event'] ?? 0),
    row: Number(offset['row'] ?? 0),
  }
}

export function mySqlOffsetOf({ file, position, gtids, event, row, history }: MySqlPosition, second: number): Fields {
  return {
    ts_sec: second,
    file,
    pos: position,
    ...(gtids === '' ? {} : { gtids }),
    ...(event === 0 ? {} : { event, row }),
    ...(history === '' ? {} : { [HISTORY_FIELD]: `${file}:${position}:${history}` }),
  }
}
