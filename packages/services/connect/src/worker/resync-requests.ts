/**
 * Requests to resync a capture or a copy. They are stored with the offsets, so that they survive a crash. A request is
 * never deleted: its connector remembers the last one that it has served.
 */
import { randomUUID } from 'node:crypto'
import type { Fields } from '../data/values.ts'
import type { OffsetStore } from './offset-store.ts'

export const ALL_TABLES = '*'

export type CopyRequest = {
  readonly id: string
  /** The request is void for any other target. */
  readonly target: string
  /** Whether the user has allowed deleting the rows that the topic lacks. */
  readonly deletesRows: boolean
  /** Set if the copy itself has made the request. */
  readonly cause?: 'restored target' | 'lost rows' | 'backlog'
}

type OffsetReader = (partition: Fields) => Fields | null

const partitionOf = (table: string): Fields => ({ ottla: 'resync', table })

export function requestResync(
  offsets: OffsetStore,
  connector: string,
  tables: readonly string[],
  details?: Omit<CopyRequest, 'id'>,
): Promise<void> {
  const offset = { id: randomUUID().slice(0, 13), ...details }
  return offsets.write(
    connector,
    tables.map((table) => ({ partition: partitionOf(table), offset })),
  )
}

/** Changes with each request that covers the table. Empty if there has been none. */
export function captureRequestOf(offsetOf: OffsetReader, table: string): string {
  return [ALL_TABLES, table].map((name) => (offsetOf(partitionOf(name))?.['id'] as string | undefined) ?? '').join('')
}

export function copyRequestOf(offsetOf: OffsetReader): CopyRequest | null {
  return offsetOf(partitionOf(ALL_TABLES)) as CopyRequest | null
}
