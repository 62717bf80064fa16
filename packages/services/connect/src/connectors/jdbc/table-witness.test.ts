import { DatabaseSync } from 'node:sqlite'
import type { Uuid } from '@ottla/base'
import { expect, onTestFinished, test, vi } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { CopyTarget, SinkConnector, SinkRecord } from '../../connector.ts'
import { struct } from '../../data/schema.ts'
import { RetriableError } from '../../errors.ts'
import { CopyReceipts } from '../../worker/copy-receipts.ts'
import { jdbcSink } from './sink.ts'

/** A null amount deletes the row. */
type Change = readonly [id: number | string, amount: number | null, column?: string]

const sink = jdbcSink as SinkConnector
const range = (from: number, to: number, amount = 0): Change[] =>
  Array.from({ length: to - from }, (_, index) => [from + index, amount])

let databaseCount = 0

function setUp(columns = 'id int PRIMARY KEY, amount int') {
  const file = `file:witness-${databaseCount++}?mode=memory&cache=shared`
  const database = new DatabaseSync(file)
  onTestFinished(() => database.close())
  database.exec(`CREATE TABLE rows (${columns})`)
  return {
    database,
    startCopy: (topicId = 'first', onCheck = async (_target: CopyTarget): Promise<unknown> => null) =>
      startCopy(file, topicId, onCheck),
    /** Returns a function that loads the current rows into the same table. */
    backUp: (): (() => void) => {
      database.exec('CREATE TABLE backup AS SELECT * FROM rows')
      return () => database.exec('DELETE FROM rows; INSERT INTO rows SELECT * FROM backup')
    },
  }
}

async function startCopy(file: string, topicId: string, onCheck: (target: CopyTarget) => Promise<unknown>) {
  const receipts = new CopyReceipts('rows', (partition) => ({ clusterId: 'c', topicId: topicId as Uuid, partition }))
  let isConfirmed = true
  let offset = 0
  const task = await sink.open({
    config: readConfig(sink.config, {
      'connection.url': `jdbc:sqlite:${file}`,
      'insert.mode': 'upsert',
      'pk.mode': 'record_key',
      'pk.fields': 'id',
      'delete.enabled': 'true',
      'retry.backoff.ms': '0',
    }),
    name: 'copy',
    copyName: topicId,
    signal: new AbortController().signal,
    props: {},
    reportRetry: () => {},
    touch: () => {},
    logger: { log: () => {} } as never,
    reject: async () => {},
    checkTarget: async (target) => {
      await onCheck(target)
      isConfirmed = await receipts.areConfirmed(target, receipts.of(target))
      await receipts.advance(target)
    },
  })
  onTestFinished(() => task.close?.())
  const recordOf = ([id, amount, column = 'amount']: Change, partition: number): SinkRecord => ({
    topic: 'rows',
    partition,
    offset: offset++,
    key: id,
    keySchema: { type: typeof id === 'string' ? 'string' : 'int32' },
    value: amount === null ? null : { [column]: amount },
    valueSchema: amount === null ? null : struct({ [column]: { type: 'int32' } }),
    headers: [],
    timestamp: 0,
  })
  return {
    write: (changes: readonly Change[], partition = 0, { hasSchema = true } = {}): Promise<void> => {
      const records = changes.map((change) => ({
        ...recordOf(change, partition),
        ...(!hasSchema && { valueSchema: null }),
      }))
      return receipts.track(partition, offset, () => task.write(records))
    },
    isIntact: async (): Promise<boolean> => {
      await task.checkCopy!('rows')
      return isConfirmed
    },
    /** A resync resets the offsets, which carry the receipts. */
    rewind: () => receipts.forget(),
  }
}

test.each<[string, Change[][]]>([
  ['an insert', [[[100, 0]]]],
  ['an update', [[[3, 1]]]],
  ['a delete', [[[3, null]]]],
  ['an update and many that change nothing', [[[3, 1]], range(10, 100), ...range(10, 40).map((change) => [change])]],
  ['the only real update of a large write', [[[3, 1], ...range(10, 100)]]],
  ['the only real update of a replay', [range(0, 100), [[3, 1], ...range(10, 100)]]],
  ['the only real delete of a replay', [range(0, 100), [[3, null], ...range(10, 100)]]],
  ['the only real insert of a replay', [range(0, 100), [[100, 0], ...range(10, 100)]]],
  ['a delete and a row that came and went', [[[3, null]], [[100, 0]], [[100, null]]]],
  [
    'an update beside a rejected record',
    [
      [
        [3, 1],
        [4, -1],
      ],
    ],
  ],
])('old rows that were loaded after %s are noticed', async (_name, writes) => {
  const { startCopy, backUp } = setUp('id int PRIMARY KEY, amount int CHECK (amount >= 0)')
  const copy = await startCopy()
  await copy.write(range(0, 100))
  const restore = backUp()
  for (const changes of writes) await copy.write(changes)
  expect(await copy.isIntact()).toBe(true)
  restore()
  expect(await copy.isIntact()).toBe(false)
})

test('the key of a deleted row leaves the witness after a day', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  onTestFinished(() => void vi.useRealTimers())
  const { database, startCopy, backUp } = setUp('id text PRIMARY KEY, amount int')
  const stored = (): string => JSON.stringify(database.prepare('SELECT witness FROM ottla_copies').all())
  const copy = await startCopy()
  await copy.write([['anna@example.com', 1]])
  const restore = backUp()
  await copy.write([['ben@example.com', 1]])
  await copy.write([['anna@example.com', null]])
  for (const hours of [0, 23, 2]) {
    expect(stored()).toContain('anna')
    vi.advanceTimersByTime(hours * 3_600_000)
    expect(await copy.isIntact()).toBe(true)
  }
  expect(stored()).not.toContain('anna')
  restore()
  expect(await copy.isIntact()).toBe(false)
})

test('a write cannot hide a restore by replacing the witnessed rows', async () => {
  const { startCopy, backUp } = setUp()
  const copy = await startCopy()
  await copy.write(range(0, 100))
  const restore = backUp()
  await copy.write(range(0, 100, 1))
  restore()
  await copy.write(range(1, 100, 1))
  expect(await copy.isIntact()).toBe(false)
})

test('a restore is noticed although the latest inserts have survived it', async () => {
  const { database, startCopy } = setUp()
  const copy = await startCopy()
  for (let id = 0; id < 1000; id += 10) await copy.write(range(id, id + 10))
  database.exec('DELETE FROM rows WHERE id BETWEEN 500 AND 950')
  expect(await copy.isIntact()).toBe(false)
})

test('each restore causes one resync of every copy that shares the table', async () => {
  const { startCopy, backUp } = setUp()
  const [first, second] = [await startCopy('first'), await startCopy('second')]
  await first.write([[1, 0]])
  const restore = backUp()
  for (let round = 0; round < 2; round++) {
    await first.write([[1, 1]])
    await second.write([[2, 1]])
    expect([await first.isIntact(), await second.isIntact()]).toEqual([true, true])
    restore()
    expect([await first.isIntact(), await second.isIntact()]).toEqual([false, false])
    first.rewind()
    second.rewind()
  }
})

test('a row may be changed by another partition, another copy, an equal key or a trigger', async () => {
  const { database, startCopy } = setUp('id text COLLATE NOCASE PRIMARY KEY, amount int')
  database.exec(`CREATE TRIGGER count AFTER INSERT ON rows BEGIN UPDATE rows SET amount = amount + 1; END`)
  const [first, second] = [await startCopy('first'), await startCopy('second')]
  await first.write([
    ['a', 1],
    ['A', 2],
  ])
  await first.write([['a', 3]], 1)
  await second.write([['A', 4]])
  for (let id = 0; id < 20; id++) {
    await second.write([[`it's ${id}`, 0]])
    expect([await first.isIntact(), await second.isIntact()]).toEqual([true, true])
  }
})

test.each([
  [true, 'INSERT INTO rows (id) VALUES (7)'],
  [true, `UPDATE rows SET note = 'mine'`],
  [true, 'ALTER TABLE rows DROP note'],
  [true, 'ALTER TABLE rows ADD other int DEFAULT 1'],
  [false, 'ALTER TABLE rows DROP amount'],
  [false, 'ALTER TABLE rows RENAME id TO other'],
])('a table is intact (%s) after %s', async (expected, sql) => {
  const { database, startCopy } = setUp('id int PRIMARY KEY, amount int, note text')
  const copy = await startCopy()
  await copy.write([[1, 1]])
  database.exec(sql)
  expect(await copy.isIntact()).toBe(expected)
})

test('an upsert resets only the columns that its own copy has filled', async () => {
  const { database, startCopy } = setUp('id int PRIMARY KEY, amount int, price int, note text')
  const [first, second] = [await startCopy('first'), await startCopy('second')]
  const expectRow = (row: object): void => expect(database.prepare('SELECT * FROM rows').all()).toEqual([row])
  await first.write([[1, 5]])
  database.exec(`UPDATE rows SET note = 'mine'`)
  await second.write([[1, 7, 'price']])
  expectRow({ id: 1, amount: 5, price: 7, note: 'mine' })
  await first.write([[1, 8, 'price']])
  expectRow({ id: 1, amount: null, price: 8, note: 'mine' })
  database.exec('ALTER TABLE rows DROP amount')
  await first.isIntact()
  database.exec('ALTER TABLE rows ADD amount int; UPDATE rows SET amount = 1')
  await first.write([[1, 9, 'price']])
  expectRow({ id: 1, amount: 1, price: 9, note: 'mine' })
})

test('a record without a schema replaces the whole row too', async () => {
  const { database, startCopy } = setUp('id int PRIMARY KEY, amount int, price int')
  const copy = await startCopy()
  await copy.write([[1, 5]], 0, { hasSchema: false })
  await copy.write([[1, 7, 'price']], 0, { hasSchema: false })
  expect(database.prepare('SELECT * FROM rows').all()).toEqual([{ id: 1, amount: null, price: 7 }])
})

test.each(['before', 'after'])('a write is retried if its table vanishes just %s the check', async (moment) => {
  const { database, startCopy } = setUp()
  let vanishes = true
  const copy = await startCopy('first', async ({ inspect }) => {
    if (moment === 'after') await inspect()
    if (vanishes) database.exec('ALTER TABLE rows RENAME TO away')
    if (moment === 'before') await inspect()
  })
  await expect(copy.write([[1, 1]])).rejects.toThrow(RetriableError)
  vanishes = false
  database.exec('ALTER TABLE away RENAME TO rows')
  await copy.write([[1, 1]])
  expect(database.prepare('SELECT id FROM rows').all()).toEqual([{ id: 1 }])
})
