import { DatabaseSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import { expect, it } from 'vitest'
import type { Props } from '../../../config/read.ts'
import type { SourceRecord } from '../../../connector.ts'
import type { Fields } from '../../../data/values.ts'
import { RetriableError } from '../../../errors.ts'
import { columnOf, contextOf } from '../capture.test-support.ts'
import { ChangeStream } from '../change-stream.ts'
import { captureConfig } from '../config.ts'
import type { CapturedTable, Change, StreamItem, TextRow } from '../envelope.ts'
import { TableFilter } from '../table-filter.ts'
import type { SnapshotDatabase } from './chunks.ts'

const COLUMNS = { goods: ['a', 'b', 'small', 'large'], signals: ['id', 'type', 'data'] } as const
const literal = (text: string): string => `'${text}'`

/** A database with a log, and a consumer that keeps a copy of the table `goods`. */
class Shop {
  readonly context
  readonly records: SourceRecord[] = []
  /** The offsets that the worker got. */
  readonly offsets: Fields[] = [{ at: 0 }]
  /** Runs before and after each statement of the connector. */
  meanwhile: () => void = () => {}
  readonly #sqlite = new DatabaseSync(':memory:')
  readonly #log: (readonly [keyof typeof COLUMNS, Omit<Change, 'source'>])[] = []
  readonly #tables: Record<string, CapturedTable>
  readonly #database: SnapshotDatabase

  constructor(settings: Props = {}, comparesRows: boolean = true) {
    const defaults = { 'signal.data.collection': 'main.signals', 'incremental.snapshot.chunk.size': '4' }
    this.context = contextOf(captureConfig, { ...defaults, 'table.include.list': 'main.goods', ...settings })
    const chosen = new TableFilter(this.context, { type: 'struct', fields: [] }, [], [])
    const table = (name: keyof typeof COLUMNS, key: string[]): CapturedTable =>
      chosen.capture(
        ['main', name],
        COLUMNS[name].map((one) => columnOf(one)),
        key,
        (column) => column,
      )
    this.#tables = { goods: table('goods', ['a', 'b']), signals: table('signals', ['id']) }
    this.#sqlite.exec('CREATE TABLE goods (a, b, small, large, PRIMARY KEY (a, b))')
    for (let at = 0; at < 30; at++) {
      this.#sqlite.exec(`INSERT INTO goods VALUES ('${at % 3}', '${at}', 'old', 'large ${at}')`)
    }
    const columns = COLUMNS.goods.map((name) => ({ name, selected: name, literal }))
    this.#database = {
      names: async () => [
        ['main', 'goods'],
        ['main', 'signals'],
      ],
      table: async () => ({ captured: this.#tables['goods']!, from: 'goods', source: {}, columns }),
      rows: async (sql) => this.#slowly(() => this.rows(sql)),
      execute: async (sql) => this.#slowly(() => this.#watermark(sql)),
      isRetriable: (error) => error instanceof RetriableError,
      comparesRows,
    }
  }

  rows(sql: string = 'SELECT * FROM goods'): string[][] {
    return this.#sqlite
      .prepare(sql)
      .all()
      .map((row) => Object.values(row) as string[])
  }

  signal(type: string, data: object = {}): void {
    this.#log.push(['signals', { op: 'c', before: null, after: ['id', type, JSON.stringify(data)] }])
  }

  /** `after` may lack the large value, as in PostgreSQL's log. */
  write(before: readonly string[] | null, after: TextRow | null): void {
    if (before !== null) this.#sqlite.prepare('DELETE FROM goods WHERE a = ? AND b = ?').run(before[0]!, before[1]!)
    const whole = after?.map((text, at) => text ?? before![at]!)
    if (whole !== undefined) this.#sqlite.prepare('INSERT INTO goods VALUES (?, ?, ?, ?)').run(...whole)
    const op = before === null ? 'c' : after === null ? 'd' : 'u'
    this.#log.push(['goods', { op, before: op === 'd' ? [before![0], before![1], null, null] : null, after }])
  }

  /** Follows the log from the last offset to its end. Returns false if the connection was lost. */
  async follow(stream: ChangeStream = new ChangeStream(this.context, this.offsets.at(-1)!)): Promise<boolean> {
    const at = this.offsets.at(-1)!['at'] as number
    try {
      for await (const records of stream.follow(this.#batches(at), { at }, this.#database)) {
        this.offsets.push(...records.map(({ offset }) => offset))
        this.records.push(...records.filter((record) => 'topic' in record))
      }
      return true
    } catch (error) {
      if (error instanceof RetriableError) return false
      throw error
    }
  }

  get reads(): string[] {
    return this.records.flatMap(({ key, value }) =>
      (value as Fields | null)?.['op'] === 'r' ? String((key as Fields)['b']) : [],
    )
  }

  get copy(): string[][] {
    const rows = new Map<string, string[]>()
    for (const { topic, key, value } of this.records.filter((record) => record.topic === 'shop.main.goods')) {
      const [id, after] = [topic + JSON.stringify(key), (value as Fields | null)?.['after'] ?? null]
      const values = Object.values(after ?? {}) as string[]
      if (after === null) {
        rows.delete(id)
      } else {
        rows.set(
          id,
          values.map((one, at) => (one === 'unavailable' ? (rows.get(id)?.[at] ?? one) : one)),
        )
      }
    }
    return [...rows.values()]
  }

  async *#batches(start: number): AsyncIterable<readonly StreamItem[]> {
    yield []
    for (let at = start; at < this.#log.length;) {
      yield this.#log
        .slice(at, at + 3)
        .flatMap(([name, change]) =>
          this.#tables[name]!.logged({ ...change, source: {} }, { source: {}, offset: { at: ++at } }),
        )
    }
  }

  #slowly<T>(run: () => T): T {
    this.meanwhile()
    const result = run()
    this.meanwhile()
    return result
  }

  #watermark(sql: string): void {
    const row = [...sql.matchAll(/'([^']*)'/g)].map(([, text]) => text)
    const isDeleted = sql.startsWith('DELETE')
    this.#log.push([
      'signals',
      isDeleted ? { op: 'd', before: row, after: null } : { op: 'c', before: null, after: row },
    ])
  }
}

const ALL = { 'data-collections': ['main.*'] }

it.each(Array.from({ length: 40 }, (_, seed) => seed))(
  'produces an exact copy despite concurrent changes and failures: %i',
  async (seed) => {
    let draws = 0
    const below = (limit: number): number => (crc32(`${seed} ${draws++}`) >>> 8) % limit
    const strategy = seed % 4 < 2 ? 'insert_insert' : 'insert_delete'
    const shop = new Shop({ 'incremental.snapshot.watermarking.strategy': strategy }, seed % 2 === 0)
    let next = 30
    shop.meanwhile = () => {
      const rows = shop.rows()
      const [row, choice] = [rows[below(rows.length)]!, below(20)]
      if (choice === 0) throw new RetriableError('lost')
      if (choice < 3) shop.write(row, null)
      else if (choice < 5) shop.write(null, [row[0], String(next++), 'new', 'new'])
      else shop.write(row, [row[0], row[1], String(next++), choice < 12 ? undefined : `large ${next}`])
    }
    shop.signal('execute-snapshot', ALL)
    let stream = new ChangeStream(shop.context, null)
    while (!(await shop.follow(stream))) {
      if (below(2) === 0) continue
      // The worker dies, and the last offsets were not stored.
      shop.offsets.length = Math.max(1, shop.offsets.length - below(8))
      stream = new ChangeStream(shop.context, shop.offsets.at(-1)!)
    }
    expect(shop.copy.map(String).sort()).toEqual(shop.rows().map(String).sort())
    expect(Object.keys(shop.offsets.at(-1)!)).toEqual(['at'])
  },
)

it('resumes after the last stored chunk, and waits while it is paused', async () => {
  const shop = new Shop()
  shop.signal('execute-snapshot', ALL)
  shop.meanwhile = () => (shop.reads.length === 8 ? shop.signal('pause-snapshot') : undefined)
  await shop.follow()
  await shop.follow()
  expect(shop.reads).toHaveLength(12)
  shop.signal('resume-snapshot')
  await shop.follow()
  expect([shop.reads.length, new Set(shop.reads).size]).toEqual([30, 30])
})

it('stops a table, and takes a condition and a surrogate key', async () => {
  const shop = new Shop()
  const conditions = [{ 'data-collection': 'main.goods', filter: `b = '10' OR b = '9' OR b = '2'` }]
  shop.signal('execute-snapshot', ALL)
  shop.signal('stop-snapshot', { 'data-collections': ['"main"."goods"'] })
  shop.signal('execute-snapshot', { ...ALL, 'additional-conditions': conditions, 'surrogate-key': 'b' })
  await shop.follow()
  expect(shop.reads).toEqual(['10', '2', '9'])
})

it.each([
  [{ ...ALL, type: 'blocking' }, 'only incremental snapshots are supported'],
  [{ ...ALL, 'additional-conditons': [] }, 'unknown signal field additional-conditons'],
  [{ ...ALL, 'additional-condition': 'color = 1' }, 'no such column'],
  [{ 'data-collections': ['other'] }, 'matches no table'],
])('logs and skips the invalid signal %j', async (data, reason) => {
  const shop = new Shop()
  shop.signal('execute-snapshot', data)
  await shop.follow()
  expect([shop.context.logged.join(), shop.reads]).toEqual([expect.stringContaining(reason), []])
  shop.signal('execute-snapshot', ALL)
  await shop.follow()
  expect(shop.reads).toHaveLength(30)
})

it('gives a new offset only to the last record of a change', async () => {
  const shop = new Shop()
  shop.write(['0', '0'], null)
  await shop.follow()
  expect(shop.records.map(({ offset }) => offset)).toEqual([{ at: 0 }, { at: 1 }])
})
