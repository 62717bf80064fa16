import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@ottla/base'
import { string } from '@ottla/client'
import { StateDir } from '@ottla/streams-state'
import { expect, onTestFinished, test } from 'vitest'
import { JoinWindows, SessionWindows, SlidingWindows, StreamsBuilder, TimeWindows } from '../index.ts'
import { NO_HEADERS } from '../record.ts'
import { Task } from '../runtime/task.ts'
import { KEY_UPPER_BOUND } from './table.ts'

function everyStore(): StreamsBuilder {
  const builder = new StreamsBuilder({ value: string() })
  const left = builder.stream<string, string>('left')
  const grouped = left.groupByKey()
  const graceMs = 300
  const both = (one: string | null, other: string | null): string => `${one}+${other}`
  for (const windows of [
    new TimeWindows({ sizeMs: 200, graceMs }),
    new SlidingWindows({ timeDifferenceMs: 90, graceMs }),
  ]) {
    grouped.windowedBy(windows).emitStrategy('onWindowClose').count().toStream().to('windows')
  }
  const sessions = grouped.windowedBy(new SessionWindows({ gapMs: 60, graceMs }))
  sessions.emitStrategy('onWindowClose').count().toStream().to('sessions')
  const right = builder.stream<string, string>('right')
  left.outerJoin(right, both, new JoinWindows({ beforeMs: 100, graceMs })).to('joined')
  const versions = right.toTable({ store: 'versions', historyRetentionMs: 500 })
  left.join(versions, both, { gracePeriodMs: 100 }).to('as-of')
  return builder
}

/** Processes the same records each time. With a directory, it writes the tables there from time to time. */
async function run(dir: StateDir | null): Promise<{ output: string[]; task: Task }> {
  const output: string[] = []
  const topology = everyStore().build()
  const task = new Task({
    topology,
    nodes: [...topology.nodes.values()],
    applicationId: 'app',
    partition: 0,
    globalStores: new Map(),
    logger: silentLogger,
    now: () => 0,
    handlers: {},
    metrics: { droppedRecords: 0, lateRecords: 0, unmatchedRecords: 0, restoredRecords: 0 },
    partitionCount: () => 1,
    openTable: dir === null ? undefined : (store) => dir.table(store),
    send: ({ topic, key, value }) => output.push(`${topic} ${key?.toString('hex')} ${value?.toString('hex')}`),
  })
  let state = 1
  const next = (limit: number): number => (state = (state * 48271) % 2147483647) % limit
  for (let offset = 1; offset <= 600; offset++) {
    const [topic, key] = [next(3) === 0 ? 'right' : 'left', Buffer.from(`key ${next(4)}`)]
    const timestamp = 1000 + offset * 30 - next(400)
    task.process({ topic, partition: 0, offset, key, value: Buffer.from(`${offset}`), timestamp, headers: NO_HEADERS })
    task.offsetMetadata.markCommitted()
    const checkpoint = { topicId: 'a', offset, savedAt: 0 }
    if (offset % 25 === 0) await dir?.write(Array.from(task.tables.values(), (table) => ({ table, checkpoint })))
  }
  return { output, task }
}

test('windows, sessions, joins and versions have the same results on disk as in memory, and forget old rows', async () => {
  const path = mkdtempSync(join(tmpdir(), 'ottla-stores-'))
  const dir = new StateDir(path)
  onTestFinished(async () => {
    await dir.close()
    rmSync(path, { recursive: true })
  })
  const { output, task } = await run(dir)
  expect(output).toEqual((await run(null)).output)
  expect(output.map((line) => line.split(' ')[0])).toEqual(
    expect.arrayContaining(['windows', 'sessions', 'joined', 'as-of']),
  )
  expect(task.tables.size).toBe(8)
  for (const name of task.tables.keys()) {
    const { length } = [...dir.table(name).range('', KEY_UPPER_BOUND)]
    expect(length, name).toBeGreaterThan(0)
    expect(length, name).toBeLessThan(180)
  }
})
