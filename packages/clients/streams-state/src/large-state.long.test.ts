/** @module-tag heavy */
import { fork } from 'node:child_process'
import { on, once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { open } from 'lmdb'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { encodeChanges } from './encoded-changes.ts'
import { type Checkpoint, StateDir, type StateTable } from './index.ts'
import { advance, expectedRows, KEY_COUNT, LIMITS, type Progress, ROW_BYTES } from './updates.test-support.ts'

const BINARY = { encoding: 'binary', keyEncoding: 'binary' } as const
const SLOW = { timeout: 180_000 }

let path: string
let dir: StateDir
/** The same directory, as an earlier release sees it. */
let raw: ReturnType<typeof open>
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'ottla-state-'))
  dir = new StateDir(path, LIMITS)
  raw = open({ path, maxDbs: 2000 })
})
afterEach(async () => {
  await raw.close()
  await dir.close()
  rmSync(path, { recursive: true })
})

const marks = () => raw.openDB<Checkpoint, string>({ name: 'marks', encoding: 'json' })
const timestamps = (rows: ReturnType<StateTable['range']>) => new Map(rows.map(({ id, timestamp }) => [id, timestamp]))

function hasRuns(): boolean {
  raw.resetReadTxn()
  return raw.openDB({ name: 'runs', ...BINARY }).getKeysCount() > 0
}

function expectRowsAt(offset: number, rows: Map<string, number>): void {
  expect(rows.size).toBe(KEY_COUNT)
  expect([...expectedRows(offset)].filter(([id, timestamp]) => rows.get(id) !== timestamp)).toEqual([])
}

function startUpdates() {
  const child = fork(join(import.meta.dirname, 'updates.test-support.ts'), [path], { execArgv: [] })
  const exited = once(child, 'exit')
  const messages = on(child, 'message', { close: ['exit'] })
  return {
    pid: child.pid!,
    async afterWrites(count: number): Promise<Progress> {
      for (let n = 1; n < count; n++) await messages.next()
      return ((await messages.next()).value as [Progress])[0]
    },
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await exited
    },
  }
}

test.runIf(process.platform === 'linux')('random updates write at most ten times their bytes', SLOW, async () => {
  await using updates = startUpdates()
  const first = await updates.afterWrites(40)
  const last = await updates.afterWrites(120)
  expect((last.writtenBytes - first.writtenBytes) / ((last.offset - first.offset) * ROW_BYTES)).toBeLessThan(10)
})

test('a table matches its checkpoint while another process writes, and after it is killed', SLOW, async () => {
  const table = dir.table('rows/0')
  const check = (): void => {
    // Both reads happen in one turn of the event loop, and so see the same transaction.
    expectRowsAt(dir.checkpointOf('rows/0')!.offset, timestamps(table.range('', 'z')))
  }
  for (let round = 0; round < 5; round++) {
    {
      await using updates = startUpdates()
      await updates.afterWrites(3)
      check()
      await sleep(round * 7)
    }
    await sleep(1)
    check()
  }
})

test('a paused range survives the merge of its runs', SLOW, async () => {
  const table = dir.table('rows/0')
  await advance(dir, table)
  const offset = await advance(dir, table)
  expect(hasRuns()).toBe(true)
  const rows = dir.table('rows/0').range('', 'z')
  const first = rows.next().value!
  for (let n = 0; n < 50; n++) await advance(dir, table)
  expectRowsAt(offset, timestamps(rows).set(first.id, first.timestamp))
})

test('changes that are close together, as in a window, reach the base at once', SLOW, async () => {
  const table = dir.table('rows/0')
  const offset = await advance(dir, table)
  for (let n = 0; n < 600; n++) table.set(String(50_000 + 2 * n).padStart(16, '0'), Buffer.alloc(84), 0)
  table.set('\xffcounter', Buffer.alloc(0), 0)
  await dir.write([{ table, checkpoint: { topicId: 'a', offset, savedAt: 0 } }])
  expect(hasRuns()).toBe(false)
})

test('a release without a version check finds no checkpoint for a table with runs, and may rebuild it', async () => {
  const table = dir.table('rows/0')
  await advance(dir, table)
  await advance(dir, table)
  expect(hasRuns()).toBe(true)
  expect(marks().get('rows/0')?.topicId).toBe('')

  raw.openDB({ name: 'rows/0', ...BINARY }).clearSync()
  await marks().put('rows/0', { topicId: 'b', offset: 0, savedAt: 0 })
  await sleep(1)
  const rebuilt = dir.table('rows/0')
  expect([...rebuilt.range('', 'z')]).toEqual([])
  await advance(dir, rebuilt)
  expect(hasRuns()).toBe(false)
})

test('leaves no runs while a process of an earlier release has the directory open', SLOW, async () => {
  const table = dir.table('rows/1')
  await advance(dir, table)
  const isInBase = (): boolean => {
    raw.resetReadTxn()
    return marks().get('rows/1')?.topicId === 'a'
  }
  {
    await using older = startUpdates()
    await older.afterWrites(1)
    await raw.openDB({ name: 'threads', encoding: 'json' }).put('id', { pid: older.pid, threadId: 0 })
    await advance(dir, table)
    expect(isInBase()).toBe(true)
  }
  await advance(dir, table)
  expect(isInBase()).toBe(false)
})

test.for(['recover', 'write'] as const)('%s completes the journal of format version 1', async (next) => {
  const entry = (rows: Record<string, string | null>) =>
    encodeChanges(
      Object.entries(rows).map(([id, text]) => [id, text ? { value: Buffer.from(text), timestamp: 1 } : null]),
    )
  const table = dir.table('rows/0')
  for (const id of ['kept', 'removed', 'updated']) table.set(id, Buffer.from('1'), 1)
  await dir.write([{ table, checkpoint: { topicId: 'a', offset: 2, savedAt: 0 } }])
  const journal = raw.openDB({ name: 'journal', encoding: 'binary', keyEncoding: 'ordered-binary' })
  await journal.put(['rows/0', 0], entry({ added: '2', removed: null }))
  await journal.put(['rows/0', 2], entry({ updated: '2' }))
  await raw.openDB({ name: 'format', encoding: 'json' }).put('version', 1)

  await dir.close()
  dir = new StateDir(path, LIMITS)
  const again = dir.table('rows/0')
  if (next === 'recover') await dir.recover(again)
  else await dir.write([{ table: again, checkpoint: again.checkpoint! }])
  const rows = Array.from(again.range('', 'z'), ({ id, value }) => `${id} ${String(value)}`)
  expect(rows).toEqual(['added 2', 'kept 1', 'updated 2'])
  expect(dir.checkpointOf('rows/0')?.offset).toBe(2)
  raw.resetReadTxn()
  expect(journal.getKeysCount()).toBe(0)
})
