import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from 'lmdb'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { StateDir, type StateTable } from './index.ts'

let path: string
let dir: StateDir
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'ottla-state-'))
  dir = new StateDir(path)
})
afterEach(async () => {
  await dir.close()
  rmSync(path, { recursive: true })
})

const markAt = (offset: number) => ({ topicId: 'a', offset, savedAt: offset })
const set = (table: StateTable, key: string, value: string | null) =>
  table.set(key, value === null ? null : Buffer.from(value), 5)
const contents = (table: StateTable, from = '', to = 'z') =>
  Array.from(table.range(from, to), ({ id, value, timestamp }) => [id, String(value), timestamp])

test('refuses the directory of an application whose id differs only in case', async () => {
  const [lower, upper] = [join(path, 'counter'), join(path, 'COUNTER')]
  const first = new StateDir(lower)
  // On a case-sensitive file system, a link gives the directory its second spelling.
  if (!existsSync(upper)) symlinkSync(lower, upper, 'junction')
  expect(() => new StateDir(upper)).toThrow('belongs to the application "counter"')
  const table = first.table('counts/0')
  set(table, 'a', '1')
  expect(await first.write([{ table, checkpoint: markAt(1) }])).toEqual([])
  await first.close()
})

test('records its format version, and refuses a newer one without changing it', async () => {
  const root = open({ path })
  const format = root.openDB<number, string>({ name: 'format', encoding: 'json' })
  expect(format.get('version')).toBe(2)
  await format.put('version', 3)
  expect(() => new StateDir(path)).toThrow('format version 3')
  expect(format.get('version')).toBe(3)
  await root.close()
})

test('keeps the values of each table with its checkpoint', async () => {
  const table = dir.table('counts/0')
  expect(table.checkpoint).toBeNull()
  const long = 'long'.repeat(1000)
  for (const key of ['b', 'a', '', long, `other ${long}`, 'c']) set(table, key, `1${key}`)
  expect(await dir.write([{ table, checkpoint: markAt(6) }])).toEqual([])
  set(table, 'a', '2a')
  set(table, 'b', null)
  set(table, 'bb', '2bb')
  const expected = ['', 'a', 'bb', 'c', long, `other ${long}`].map((key) => [
    key,
    (/^[ab]/.test(key) ? '2' : '1') + key,
    5,
  ])
  expect(contents(table)).toEqual(expected)

  await dir.close()
  dir = new StateDir(path)
  const again = dir.table('counts/0')
  expect(again.checkpoint).toEqual(markAt(6))
  expect(String(again.get('b')?.value)).toBe('1b')
  expect(String(again.get(`other ${long}`)?.value)).toBe(`1other ${long}`)
  expect(again.get('x')).toBeNull()
  expect(contents(dir.table('counts/1'))).toEqual([])

  again.clear()
  set(again, 'd', '3d')
  expect(contents(again)).toEqual([['d', '3d', 5]])
  expect(await dir.write([{ table: again, checkpoint: markAt(9) }])).toEqual([])
  expect(contents(again)).toEqual([['d', '3d', 5]])
})

test('a range has the rows from the disk and the changes in one order, also with long keys', async () => {
  const table = dir.table('windows/0')
  const keyOf = (n: number) => `${'long'.repeat(1000)}${n}`
  const keys = (from: string, to: string) => contents(table, from, to).map(([key]) => key)
  for (const key of ['a', 'b', 'm', ...[1, 2, 3, 5, 6, 7, 8].map(keyOf)]) set(table, key, '')
  await dir.write([{ table, checkpoint: markAt(1) }])
  set(table, keyOf(4), '')
  set(table, keyOf(5), null)
  expect(keys(keyOf(2), keyOf(8))).toEqual([2, 3, 4, 6, 7].map(keyOf))
  table.deleteBefore('b')
  expect([keys('', 'c'), table.get('a')]).toEqual([['b'], null])
  await dir.write([{ table, checkpoint: markAt(2) }])
  expect(contents(dir.table('windows/0'), '', 'c')).toEqual([['b', '', 5]])
})

test('an application reuses the process id of a terminated one', async () => {
  expect(dir.processId('first')).toBe('first')
  expect(dir.processId('second')).toBe('second')
  await dir.close()
  dir = new StateDir(path)
  expect(['first', 'second']).toContain(dir.processId('third'))
})

test('does not replace a later state of another process', async () => {
  const [mine, other] = [dir.table('counts/0'), dir.table('counts/0')]
  set(other, 'a', 'other')
  await dir.write([{ table: other, checkpoint: markAt(2) }])
  set(mine, 'a', 'mine')
  expect(await dir.write([{ table: mine, checkpoint: markAt(1) }])).toEqual([mine])
  expect(contents(mine)).toEqual([['a', 'other', 5]])
})

test('a cleared table overwrites only the state that was inconsistent', async () => {
  const [first, copy] = [dir.table('counts/0'), dir.table('counts/0')]
  copy.clear()
  set(first, 'a', '10')
  await dir.write([{ table: first, checkpoint: markAt(10) }])
  set(copy, 'a', '8')
  expect(await dir.write([{ table: copy, checkpoint: markAt(8) }])).toEqual([copy])
  expect(contents(copy)).toEqual([['a', '10', 5]])

  const next = dir.table('counts/0')
  next.clear()
  set(next, 'a', '3')
  expect(await dir.write([{ table: next, checkpoint: markAt(3) }])).toEqual([])
  expect(contents(first)).toEqual([['a', '3', 5]])
})

test('a path that cannot be a directory gives a clear error', () => {
  const path = join(import.meta.filename, 'state')
  expect(() => new StateDir(path)).toThrow(`cannot use "${path}" as the state directory: `)
})

test('finds rows that were written after the previously last one', async () => {
  const table = dir.table('counts/0')
  const keys = ['', 'a', 'b', `${'c'.repeat(1900)}\xff\xff`, '\xffcounter', 'd', '\xff']
  for (const [offset, key] of keys.entries()) {
    expect(table.get(key)).toBeNull()
    set(table, key, 'stored')
    await dir.write([{ table, checkpoint: markAt(offset + 1) }])
    expect(table.get(key)).not.toBeNull()
    expect(contents(table, key, `${key}\0`)).toEqual([[key, 'stored', 5]])
  }
})

test.each(['\0', '\0\0', '\x01', '\x05'])('finds and deletes a stored row if the only key is %j', async (key) => {
  const table = dir.table('counts/0')
  set(table, key, '1')
  await dir.write([{ table, checkpoint: markAt(1) }])
  expect(String(table.get(key)?.value)).toBe('1')
  expect(contents(table, key)).toEqual([[key, '1', 5]])
  table.deleteBefore('a')
  set(table, 'b', '2')
  await dir.write([{ table, checkpoint: markAt(2) }])
  expect(contents(table)).toEqual([['b', '2', 5]])
})

test('accounts for a value that grows, in memory and then on disk', async () => {
  const table = dir.table('lists/0')
  set(table, 'a', 'x')
  set(table, 'a', 'x'.repeat(500_000))
  expect(table.changedBytes).toBeGreaterThan(500_000)
  expect(dir.diskBytes).toBeLessThan(500_000)
  await dir.write([{ table, checkpoint: markAt(2) }])
  expect(dir.diskBytes).toBeGreaterThan(500_000)
})
