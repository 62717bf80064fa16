import type { RecordRow } from '../record-types.ts'

const OBJECT_BYTES = 200

/** Estimates the memory of a row. */
export function sizeOfRow({ key, value, fields = [], allHeaders = [] }: RecordRow): number {
  let bytes = OBJECT_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  for (const field of fields) bytes += field?.length ?? 0
  for (const header of allHeaders) bytes += OBJECT_BYTES + header.name.length + (header.value?.length ?? 0)
  return bytes
}

export function sizeOfRows(rows: readonly RecordRow[]): number {
  return rows.reduce((sum, row) => sum + sizeOfRow(row), 0)
}
