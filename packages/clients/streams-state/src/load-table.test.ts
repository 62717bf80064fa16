import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { StateDir, type StateTable } from './index.ts'

let path: string
let dir: StateDir
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'ottla-state-'))
  dir = new StateDir(join(path, 'app'))
})
afterEach(async () => {
  await dir.close()
  rmSync(path, { recursive: true })
})

const markAt = (offset: number) => ({ topicId: 'a', offset, savedAt: offset })
const contents = (table: StateTable) => Array.from(table.range('', '\xff'), ({ id, value }) => [id, String(value)])

async function write(table: StateTable, offset: number, rows: Record<string, string | null>): Promise<StateTable[]> {
  for (const [key, value] of Object.entries(rows)) table.set(key, value === null ? null : Buffer.from(value), 5)
  return await dir.write([{ table, checkpoint: markAt(offset) }])
}

function loading(): StateTable {
  const table = dir.table('counts/0')
  dir.beginLoad(table)
  return table
}

test('a load keeps the newest value of each key, and replaces the old rows', async () => {
  await write(dir.table('counts/0'), 50, { old: 'x' })
  const table = loading()
  const keys = ['', '\x00', ...[1, 2, 3].map((n) => `${'long'.repeat(1000)}${n}`)]
  for (let n = 0; n < 500; n++) keys.push(`key ${n}`)
  const expected = new Map<string, string>()
  for (let run = 0; run < 4; run++) {
    const rows: Record<string, string | null> = {}
    for (const [at, key] of keys.entries()) {
      if ((at + run) % 3 === 0) continue
      // Some values are empty, and one is larger than the buffer of a run.
      const value = (at + run) % 7 === 0 ? null : String(run).repeat(at === 8 ? 300_000 : (at % 5) * 400)
      rows[key] = value
      if (value === null) expected.delete(key)
      else expected.set(key, value)
    }
    await write(table, run, rows)
  }
  expect(dir.checkpointOf('counts/0')).toEqual(markAt(50))
  table.set('last', Buffer.from('in memory'), 5)
  await dir.endLoad({ table, checkpoint: markAt(9) })
  const sorted = [...expected.set('last', 'in memory')].sort(([a], [b]) => (a < b ? -1 : 1))
  expect(contents(table)).toEqual(sorted)
  expect(table.get('last')?.timestamp).toBe(5)
  expect(table.hasChanges).toBe(false)
  expect(dir.checkpointOf('counts/0')).toEqual(markAt(9))
  expect(readdirSync(path)).toEqual(['app'])
})

test.each([
  [3, 'loaded', 5],
  [7, 'other', 7],
])('another process writes offset %i during a load: the later state stays', async (offset, key, end) => {
  const table = loading()
  await write(table, 5, { loaded: '1' })
  await write(dir.table('counts/0'), offset, { other: '1' })
  await dir.endLoad({ table, checkpoint: markAt(5) })
  expect(contents(table)).toEqual([[key, '1']])
  expect(dir.checkpointOf('counts/0')).toEqual(markAt(end))
})

test('the checkpoint of an incomplete bulk load matches no changelog', async () => {
  const table = loading()
  await write(table, 5, { a: 'a'.repeat(32 * 1024 * 1024), b: 'b' })
  const ended = dir.endLoad({ table, checkpoint: markAt(5) })
  while (dir.checkpointOf('counts/0') === null) await nextTurn()
  expect(dir.checkpointOf('counts/0')?.topicId).toBe('')
  await ended
  expect(dir.checkpointOf('counts/0')).toEqual(markAt(5))
  expect([table.get('a')?.value.length, table.get('b')?.value.length]).toEqual([32 * 1024 * 1024, 1])
})

test('an unwritten deletion does not affect the rows of a later load', async () => {
  const table = dir.table('counts/0')
  table.deleteBefore('b')
  dir.beginLoad(table)
  await write(table, 1, { a: '1' })
  await dir.endLoad({ table, checkpoint: markAt(1) })
  expect(contents(table)).toEqual([['a', '1']])
})
