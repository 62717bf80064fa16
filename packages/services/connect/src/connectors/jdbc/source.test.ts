import { DatabaseSync } from 'node:sqlite'
import { expect, it, onTestFinished } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SourceConnector, SourceRecord } from '../../connector.ts'
import type { Fields } from '../../data/values.ts'
import { jdbcSource } from './source.ts'
import { sourceConfig } from './source-config.ts'
import { selectTables } from './source-tables.ts'

const source = jdbcSource as SourceConnector
let count = 0

function database(): { readonly run: (sql: string) => void; readonly url: string } {
  const file = `file:source-${count++}?mode=memory&cache=shared`
  const opened = new DatabaseSync(file)
  onTestFinished(() => opened.close())
  return { run: (sql) => opened.exec(sql), url: `jdbc:sqlite:${file}` }
}

/** Reads until there are `wanted` records. */
async function read(
  props: Record<string, string>,
  wanted: number,
  offset: Fields | null = null,
  reportRetry: (reason: string | null) => void = () => {},
): Promise<SourceRecord[]> {
  const stop = new AbortController()
  const config = readConfig(source.config, { 'topic.prefix': 'db-', 'poll.interval.ms': '1', ...props })
  expect(await source.validate?.(config, props)).toEqual({})
  const found: SourceRecord[] = []
  const chunks = source.read({
    config,
    name: 'source',
    signal: stop.signal,
    reportRetry,
    logger: { log: () => {} } as never,
    props: {},
    offsetOf: () => offset,
    onStored: () => {},
  })
  for await (const chunk of chunks) {
    found.push(...(chunk as readonly SourceRecord[]))
    if (found.length >= wanted) break
  }
  return found
}

const GOODS = `CREATE TABLE goods (id INTEGER, name TEXT); INSERT INTO goods VALUES (2, 'cup'), (1, 'tea'), (3, NULL)`

it('reads new rows in the order of a column, and resumes after the stored offset', async () => {
  const { run, url } = database()
  run(GOODS)
  const props = {
    'connection.url': url,
    mode: 'incrementing',
    'incrementing.column.name': 'id',
    'table.whitelist': 'goods',
  }
  const all = await read({ ...props, 'batch.max.rows': '2' }, 3)
  expect(all.map(({ value }) => value)).toEqual([
    { id: 1, name: 'tea' },
    { id: 2, name: 'cup' },
    { id: 3, name: null },
  ])
  expect(all[0]).toMatchObject({
    topic: 'db-goods',
    source: { protocol: '1', table: 'goods' },
    offset: { incrementing: 1 },
  })
  expect((await read(props, 1, { incrementing: 2 })).map(({ value }) => value)).toEqual([{ id: 3, name: null }])
})

it('stores all digits of a large number', async () => {
  const { run, url } = database()
  run('CREATE TABLE goods (id INTEGER); INSERT INTO goods VALUES (9007199254740993)')
  const by = { mode: 'incrementing', 'incrementing.column.name': 'id', 'table.whitelist': 'goods' }
  const [record] = await read({ 'connection.url': url, ...by }, 1)
  expect(JSON.stringify(record!.offset)).toBe('{"incrementing":9007199254740993}')
})

it('reads the result of a query repeatedly', async () => {
  const { run, url } = database()
  run(GOODS)
  const found = await read({ 'connection.url': url, mode: 'bulk', query: 'SELECT name FROM goods WHERE id < 3' }, 4)
  expect(found.map(({ topic, value }) => [topic, (value as Fields)['name']])).toEqual([
    ['db-', 'cup'],
    ['db-', 'tea'],
    ['db-', 'cup'],
    ['db-', 'tea'],
  ])
})

it('keeps its offset if the query is edited', async () => {
  const { run, url } = database()
  run(GOODS)
  const by = { 'connection.url': url, mode: 'incrementing', 'incrementing.column.name': 'g.ID' }
  const found = await read({ ...by, query: 'SELECT g.id FROM goods g;' }, 1, { incrementing: 2 })
  expect(found).toMatchObject([{ source: { query: 'query' }, value: { id: 3 } }])
})

it('reads all tables by default, and detects the auto-increment column', async () => {
  const { run, url } = database()
  for (const name of ['a', 'b', 'c']) {
    run(`CREATE TABLE ${name} (n INTEGER PRIMARY KEY); INSERT INTO ${name} VALUES (1)`)
  }
  run('CREATE VIEW all_a AS SELECT * FROM a')
  const topics = async (props: Record<string, string>, wanted: number): Promise<string[]> =>
    (await read({ 'connection.url': url, mode: 'incrementing', ...props }, wanted)).map(({ topic }) => topic)
  expect(await topics({ 'table.blacklist': 'b' }, 2)).toEqual(['db-a', 'db-c'])
  const views = { 'table.include.list': '.*a', 'table.types': 'view', 'incrementing.column.mapping': 'all.*:n' }
  expect(await topics(views, 1)).toEqual(['db-all_a'])
})

it('refuses a column that allows NULL on request', async () => {
  const { run, url } = database()
  run(GOODS)
  const props = {
    'connection.url': url,
    mode: 'incrementing',
    'incrementing.column.name': 'id',
    'validate.non.null': 'true',
  }
  await expect(read(props, 1)).rejects.toThrow('of goods allow NULL')
})

it('chooses among the tables of several schemas', () => {
  const place = { catalog: 'db', name: 'crop', type: 'TABLE', isInScope: true, isVisible: false }
  const tables = ['north', 'south'].map((schema) => ({ ...place, schema }))
  const chosen = (props: Record<string, string>): string[] =>
    selectTables(readConfig(sourceConfig, { 'connection.url': '', mode: 'bulk', ...props }), tables).map(
      ({ schema }) => schema,
    )
  expect(chosen({ 'schema.pattern': 'n_r%', 'table.whitelist': 'crop' })).toEqual(['north'])
  expect(chosen({ 'table.whitelist': 'db.south.crop' })).toEqual(['south'])
  expect(() => chosen({ 'table.whitelist': 'crop' })).toThrow('is ambiguous: it matches north.crop or south.crop')
  expect(() => chosen({})).toThrow('would share a topic')
  expect(() => chosen({ 'catalog.pattern': 'other', 'table.whitelist': 'crop' })).toThrow('table crop does not exist')
})

/** Resumes at the offset 5 in a table that ends at 3, and inserts one of `ids` after each poll. */
async function resumeBeyondEnd(ids: number[], offset: Fields = { incrementing: 5 }): Promise<(string | null)[]> {
  const { run, url } = database()
  run(GOODS)
  const props = {
    'connection.url': url,
    mode: 'incrementing',
    'incrementing.column.name': 'id',
    'table.poll.interval.ms': '1',
    'poll.interval.ms': '5',
  }
  const statuses: (string | null)[] = []
  await read(props, 3, offset, (status) => {
    statuses.push(status)
    run(`INSERT INTO goods VALUES (${ids.shift()}, 'new')`)
  })
  return statuses
}

it('warns and keeps running if a table has only deleted its newest rows', async () => {
  const statuses = await resumeBeyondEnd([6, 7, 8])
  expect(statuses[0]).toContain('goods ends before the offset 5')
  expect(statuses.at(-1)).toBeNull()
})

it('stops if a table reuses an id, until the offset is lowered', async () => {
  const message = /^goods has new rows that were not sent, from "id" = 4/
  await expect(resumeBeyondEnd([4, 7, 8, 9])).rejects.toThrow(message)
  await expect(resumeBeyondEnd([6, 7, 8], { incrementing: 5, reused_id: 4 })).rejects.toThrow(message)
  await resumeBeyondEnd([4, 5, 6], { incrementing: 3, reused_id: 4 })
})

it('fails at a row that polling cannot find', async () => {
  const { run, url } = database()
  run(`${GOODS}, (NULL, 'lost')`)
  const props = { 'connection.url': url, mode: 'incrementing', 'incrementing.column.name': 'id' }
  await expect(read(props, 4)).rejects.toThrow('has rows with NULL')
})
