import type { Payload, RecordRow, WholeRecord } from '../record-types.ts'

const OBJECT_OVERHEAD_BYTES = 200

/** Estimates the memory of a row. */
export function sizeOfRow({ key, value, fields = [], allHeaders = [] }: RecordRow): number {
  let bytes = OBJECT_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  for (const field of fields) bytes += field?.length ?? 0
  for (const header of allHeaders) bytes += OBJECT_OVERHEAD_BYTES + header.name.length + (header.value?.length ?? 0)
  return bytes
}

export function sizeOfRows(rows: readonly RecordRow[]): number {
  return rows.reduce((sum, row) => sum + sizeOfRow(row), 0)
}

export function sizeOfRecord({ key, value, headers }: Pick<WholeRecord, 'key' | 'value' | 'headers'>): number {
  let bytes = sizeOfPayload(key) + sizeOfPayload(value)
  for (const header of headers) bytes += header.name.length + sizeOfPayload(header.value)
  return bytes
}

function sizeOfPayload(payload: Payload | null): number {
  return OBJECT_OVERHEAD_BYTES + (payload?.base64.length ?? 0) + (payload?.decoded?.text.length ?? 0)
}
