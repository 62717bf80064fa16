import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it, onTestFinished } from 'vitest'
import type { Props } from '../config/read.ts'
import { plansFor } from './discover.ts'
import { chooseReadStrategy } from './read-strategy.ts'
import type { TableColumn } from './tables.ts'

const NOTHING = { tables: [], topics: [], changes: false }

function scratch(): string {
  const dir = mkdtempSync(join(tmpdir(), 'discover-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  return dir
}

it('a repeated plan leaves a new column to the sink that is already adding columns', async () => {
  const file = join(scratch(), 'shop.db')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE orders (id INTEGER PRIMARY KEY)')
  const value = { 'value.converter.schemas.enable': 'true' }
  const plan = async (valueFields: string[], existing: readonly Props[], omitFields = false): Promise<Props> => {
    const format = { key: value, value, kind: 'table', keyFields: ['id'], isKeyNamed: true, valueFields } as const
    const connectors = new Map(existing.map((config) => ['copy', config]))
    const options = { ...NOTHING, topics: ['orders'], formats: new Map([['orders', format]]), connectors, omitFields }
    return (await plansFor(file, options))[0]!.config
  }
  const first = await plan(['id'], [])
  expect(await plan(['id', 'price'], [first])).toEqual(first)
  const omitting = await plan(['id', 'price'], [], true)
  const listing = await plan([], [], true)
  for (const other of [
    omitting,
    listing,
    { ...first, 'auto.evolve': 'false' },
    { ...first, 'table.name.format': 'sales' },
  ]) {
    await expect(plan(['id', 'price'], [other])).rejects.toThrow('no column for price')
  }
})

it('tables of a database with the same kind of key share a connector', async () => {
  const file = join(scratch(), 'shop.db')
  const database = new DatabaseSync(file)
  database.exec(`CREATE TABLE orders (id INTEGER PRIMARY KEY, item TEXT); CREATE TABLE notes (body TEXT);
    CREATE TABLE customers (id INTEGER PRIMARY KEY, name TEXT)`)
  database.close()
  const plans = await plansFor(file, { ...NOTHING, tables: ['*'] })
  expect(plans).toMatchObject([
    {
      name: 'shop-customers',
      topics: ['shop-customers', 'shop-orders'],
      config: {
        'connection.url': `jdbc:sqlite:${file}`,
        'table.whitelist': 'customers,orders',
        mode: 'incrementing',
        'incrementing.column.name': 'id',
      },
    },
    { name: 'shop-notes', topics: ['shop-notes'], config: { mode: 'bulk' } },
  ])
  const [strict] = await plansFor(file, { ...NOTHING, topics: ['orders'] })
  expect(Object.keys(strict!.config)).not.toContain('fields.whitelist')
  for (const kind of ['records', 'table'] as const) {
    const format = { key: {}, value: {}, kind, keyFields: ['id'], isKeyNamed: true, valueFields: ['id', 'price'] }
    const formats = new Map([['orders', format]])
    await expect(plansFor(file, { ...NOTHING, topics: ['orders'], formats })).rejects.toThrow('no column for price')
  }
  expect(await plansFor(file, { ...NOTHING, topics: ['orders'], omitFields: true })).toMatchObject([
    {
      name: 'orders-to-shop',
      config: {
        'insert.mode': 'upsert',
        'pk.fields': 'id',
        'table.name.format': 'orders',
        'fields.whitelist': 'id,item',
      },
    },
  ])
  await expect(plansFor(file, { ...NOTHING, topics: ['sales'] })).rejects.toThrow('database shop has no table sales')
  await expect(plansFor(file, NOTHING)).rejects.toThrow('Available tables: customers, notes, orders')
  await expect(plansFor(file, { ...NOTHING, tables: ['order'] })).rejects.toThrow('table order does not exist in shop')
})

it('uses a last-modified column only if it covers every row', () => {
  const column = (name: string, kind: TableColumn['kind'], isRequired = true): TableColumn => ({
    type: kind,
    name,
    kind,
    isRequired,
    isKey: name === 'id',
  })
  const settingsFor = (...columns: TableColumn[]): object =>
    chooseReadStrategy(
      { name: 'orders', isReadable: true, columns: [column('id', 'whole number'), ...columns] },
      NOTHING,
    ).settings
  const both = { mode: 'timestamp+incrementing', 'incrementing.column.name': 'id' }
  expect(settingsFor(column('updated_at', 'time'))).toMatchObject({ ...both, 'timestamp.column.name': 'updated_at' })
  const mayBeNull = column('lastModifiedDate', 'time', false)
  expect(settingsFor(mayBeNull)).toMatchObject({ mode: 'incrementing' })
  expect(settingsFor(mayBeNull, column('created', 'time'))).toMatchObject({
    ...both,
    'timestamp.column.name': 'lastModifiedDate,created',
  })
})

it('plans a file source and a file sink', async () => {
  const file = join(scratch(), 'access.log')
  await expect(plansFor(file, NOTHING)).rejects.toThrow(`file ${file} does not exist`)
  expect(await plansFor(file, { ...NOTHING, topics: ['orders'] })).toMatchObject([
    { name: 'orders-to-access', config: { file, topics: 'orders' } },
  ])
  writeFileSync(file, '')
  expect(await plansFor(file, NOTHING)).toMatchObject([{ name: 'access', config: { file, topic: 'access' } }])
})

it('plans an Elasticsearch sink for a search engine, and an HTTP sink for other servers', async () => {
  const server = createServer((_request, response) => {
    response.setHeader('content-type', 'application/json')
    response.end('{"cluster_name":"shop","version":{"number":"3.5.0"}}')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  const goods = { ...NOTHING, topics: ['goods'] }
  const [search] = await plansFor(`http://ann:x@127.0.0.1:${port}`, goods)
  expect(search!.config).toMatchObject({
    'connector.class': 'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
    'connection.url': `http://127.0.0.1:${port}`,
    'connection.username': 'ann',
  })
  const [requests] = await plansFor(`http://ann:x@127.0.0.1:${port}/goods`, goods)
  expect(requests!.config).toMatchObject({
    'http.url': `http://127.0.0.1:${port}/goods`,
    'http.headers.authorization': 'Basic YW5uOng=',
  })
})

it('says what is wrong with an address', async () => {
  const orders = { ...NOTHING, topics: ['orders'] }
  await expect(plansFor('http://127.0.0.1:1/', orders)).rejects.toThrow('cannot reach http://127.0.0.1:1 ')
  await expect(plansFor('ftp://x/y', NOTHING)).rejects.toThrow('the address must begin with')
  await expect(plansFor('postgres://a@127.0.0.1:1/b', NOTHING)).rejects.toThrow(
    'cannot reach a database at 127.0.0.1:1',
  )
  await expect(plansFor('postgres://a:b/c@d/e', NOTHING)).rejects.toThrow('special characters in the password')
})
