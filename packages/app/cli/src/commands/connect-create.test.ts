import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Kafka } from '@ottla/client'
import { startConnect } from '@ottla/host'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { output } from '../commands.test-support.ts'

it('the address of a database is enough to bring its rows into a topic', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-connect-'))
  const broker = await startKafka()
  const service = await startConnect({
    host: '127.0.0.1',
    port: 0,
    connect: async () => new Kafka({ brokers: broker.brokers, logger: 'error' }),
    connectors: [],
    props: { 'offset.storage.partitions': '1', 'status.storage.partitions': '1' },
  })
  vi.stubEnv('OTTLA_CONNECT', service.url)
  vi.stubEnv('OTTLA_BROKERS', broker.bootstrapServers)
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await service.close()
    await broker.stop()
    rmSync(dir, { recursive: true })
  })
  const file = join(dir, 'shop.db')
  const database = new DatabaseSync(file)
  database.exec(`CREATE TABLE orders (id INTEGER PRIMARY KEY, item TEXT); INSERT INTO orders VALUES (7, 'tea')`)
  database.close()
  const plan = JSON.parse(await output('connect', 'create', file, '--dry-run')) as { name: string; config: object }
  expect(plan).toMatchObject({ name: 'shop-orders', config: { 'table.whitelist': 'orders' } })
  expect(await output('connect', 'ls', '-o', 'json')).toBe('[]\n')
  const said = await output('connect', 'create', file, '-u', service.url)
  expect(said).toContain('table orders → topic shop-orders   new rows, found by id.')
  expect(said).toContain(`ottla connect delete shop-orders -u ${service.url} `)
  expect(await output('consume', 'shop-orders', '-c', '1', '-f', '%k %v\\n')).toBe('7 {"id":7,"item":"tea"}\n')
  expect(await output('connect', 'delete', 'shop-orders')).toBe('deleted shop-orders\n')
})
