/** The stored offsets of Debezium's connector: how far the binary log was read. */
import type { Fields } from '../../../data/values.ts'

/** Each file starts with a four-byte magic number. The server rejects earlier positions. */
export const FIRST_POSITION = 4

export interface MySqlPosition {
  readonly file: string
  /** Distinguishes files with the same name, which a reset, a restore or another server produces. Empty if unknown. */
  readonly fileId: string
  /** The GTID of the transaction. Empty if it has none, or has not begun. */
  readonly gtid: string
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
/** Holds `fileId` and `gtid`, and is likewise void once the position is edited. */
const IDENTITY_FIELD = 'ottla_binlog'

/** null if no snapshot was completed. */
export function parseMySqlPosition(offset: Fields | null): MySqlPosition | null {
  if (offset === null || (offset['snapshot'] ?? null) !== null) return null
  const positionPrefix = `${String(offset['file'])}:${Number(offset['pos'])}:`
  const extension = (field: string): string => {
    const text = offset[field]
    return typeof text === 'string' && text.startsWith(positionPrefix) ? text.slice(positionPrefix.length) : ''
  }
  const [fileId = '', gtid = ''] = extension(IDENTITY_FIELD).split(',')
  return {
    history: extension(HISTORY_FIELD),
    fileId,
    gtid,
    file: String(offset['file']),
    position: Number(offset['pos']),
    gtids: (offset['gtids'] as string | undefined) ?? '',
    event: Number(offset['event'] ?? 0),
    row: Number(offset['row'] ?? 0),
  }
}

export function mySqlOffsetOf(
  { file, fileId, position, gtid, gtids, event, row, history }: MySqlPosition,
  second: number,
): Fields {
  return {
    ts_sec: second,
    file,
    pos: position,
    ...(gtids === '' ? {} : { gtids }),
    ...(event === 0 ? {} : { event, row }),
    ...(fileId === '' ? {} : { [IDENTITY_FIELD]: `${file}:${position}:${fileId},${gtid}` }),
    ...(history === '' ? {} : { [HISTORY_FIELD]: `${file}:${position}:${history}` }),
  }
}

export type FilePosition = Pick<MySqlPosition, 'file' | 'position'>

/** Compares two positions in the log of one server. */
export function isAtOrAfter(a: FilePosition, b: FilePosition): boolean {
  const sequence = ({ file }: FilePosition): number => Number(file.slice(file.lastIndexOf('.') + 1))
  return a.file === b.file ? a.position >= b.position : sequence(a) > sequence(b)
}
