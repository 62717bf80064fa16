// Updates random rows of a table. Run as a program, it continues from the checkpoint and reports each write.
import { readFileSync } from 'node:fs'
import { hashKey } from './bloom-filter.ts'
import { StateDir, type StateTable } from './index.ts'
import type { MergeLimits } from './merge-policy.ts'

export const KEY_COUNT = 60_000
export const ROWS_PER_WRITE = 600
export const ROW_BYTES = 100
export const LIMITS: MergeLimits = { smallDirBytes: 0, cheapMergeBytes: 0, transactionRows: 300 }

/** The changelog first inserts each key, and then updates random ones. */
export function keyAt(offset: number): string {
  return String(offset < KEY_COUNT ? offset : hashKey(String(offset)) % KEY_COUNT).padStart(16, '0')
}

/** Writes the changelog's next records. A row's timestamp is the offset of its last change. */
export async function advance(dir: StateDir, table: StateTable): Promise<number> {
  let offset = dir.checkpointOf(table.name)?.offset ?? 0
  const end = offset === 0 ? KEY_COUNT : offset + ROWS_PER_WRITE
  for (; offset < end; offset++) table.set(keyAt(offset), Buffer.alloc(ROW_BYTES - 16), offset)
  await dir.write([{ table, checkpoint: { topicId: 'a', offset, savedAt: 0 } }])
  return offset
}

/** Returns the offset of each key's last change before `end`. */
export function expectedRows(end: number): Map<string, number> {
  return new Map(Array.from({ length: end }, (_, offset) => [keyAt(offset), offset]))
}

export interface Progress {
  readonly offset: number
  /** The bytes that the process has passed to write calls. Only Linux reports them. */
  readonly writtenBytes: number
}

if (import.meta.main) {
  const dir = new StateDir(process.argv[2]!, LIMITS)
  const table = dir.table('rows/0')
  await dir.recover(table)
  while (process.connected) {
    const offset = await advance(dir, table)
    const io = process.platform === 'linux' ? readFileSync('/proc/self/io', 'utf8') : ''
    process.send!({ offset, writtenBytes: Number(/wchar: (\d+)/.exec(io)?.[1]) } satisfies Progress)
  }
}
