// Topics as Iceberg tables, in the catalog of SeaweedFS. PyIceberg reads them.

import { randomInt } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { until } from '../harness/process.ts'
import { runOttla } from '../harness/targets/ottla.ts'
import { startLakeStage, writeTypedRows } from './checks/lake.ts'
import { create, LIMIT_MS, PLAIN_JSON, valuesOf } from './stage.ts'

const KILLS = 10

const stage = await startLakeStage()
const { kafka, lake, worker, send, sink, hasCommitted } = stage

test('all types, a newer schema, and filters that use partitions and bounds', async () => {
  await writeTypedRows(stage)
  const found = await lake.python(`
table = catalog.load_table("shop.typed")
filters = ["id = 9007199254740993", "id = 1", "name = 'Grüße from a very long name'", "name is null", "weight > 1",
  "at < '1970-01-01T00:00:00+00:00'", "day = '2024-10-04'", "buyer.city = 'Rome'", "count > 7", "price < 0.00"]
result = {
  "rows": sorted(table.scan().to_arrow().to_pylist(), key=lambda row: row["id"]),
  "filtered": [[len(list(scan.plan_files())), len(scan.to_arrow())] for scan in map(table.scan, filters)],
}
for row in result["rows"]: row["id"] = str(row["id"])`)
  expect(found).toEqual({
    rows: [
      {
        id: '1',
        name: null,
        paid: false,
        weight: 2,
        picture: null,
        price: '0.01',
        day: '1969-12-31',
        at: '1969-12-31 23:59:59.999000+00:00',
        tags: [],
        stock: [],
        count: 2 ** 40,
        buyer: { city: null, zip: 5 },
      },
      {
        id: '9007199254740993',
        name: 'Grüße from a very long name',
        paid: true,
        weight: 0.1,
        picture: '00ff',
        price: '-12.50',
        day: '2024-10-04',
        at: '2027-01-15 08:00:00.123000+00:00',
        tags: ['a', 'b'],
        count: 7,
        stock: Object.entries({ Rome: 3, Oslo: null }),
        buyer: { city: 'Rome', zip: null },
      },
    ],
    filtered: Array.from({ length: 10 }, () => [1, 1]),
  })
})

test('one command, with dead letters, an aborted transaction, expiry, and a rewrite by another program', async () => {
  await send('clicks', ['{"n":1}', '{"n":2}'])
  const { 'iceberg.catalog.uri': uri, ...settings } = lake.settings
  const more = {
    ...settings,
    'iceberg.control.commit.interval-ms': '100',
    'iceberg.tables.auto-create-props.history.expire.max-snapshot-age-ms': '0',
    'ottla.expire.snapshots': 'true',
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'bad-clicks',
    'errors.deadletterqueue.topic.replication.factor': '1',
  }
  await runOttla([
    'connect',
    'create',
    `iceberg+${uri}`,
    '--topics',
    'clicks',
    '--name',
    'clicks',
    '--url',
    worker.url,
    '--brokers',
    stage.bootstrap,
    ...Object.entries(more).map((pair) => pair.join('=')),
  ])
  await hasCommitted('clicks', 2)
  await lake.python('table = catalog.load_table("kafka.clicks")\ntable.overwrite(table.scan().to_arrow())')
  const aborted = kafka.producer({ transactionalId: 'aborted' }).transact(async (transaction) => {
    await transaction.send('clicks', { value: '{"n":99}' })
    throw new Error('abort')
  })
  await expect(aborted).rejects.toThrow('abort')
  await send('clicks', ['{"n":"many"}', '{"n":3,"page":"/"}'])
  await hasCommitted('clicks', 6)
  expect(await valuesOf(kafka, 'bad-clicks', () => true)).toEqual(['{"n":"many"}'])
  const found = await lake.python(`
table = catalog.load_table("kafka.clicks")
result = [len(table.snapshots()), table.scan().to_arrow().sort_by("n").to_pylist()]`)
  expect(found).toEqual([
    1,
    [
      { n: 1, page: null },
      { n: 2, page: null },
      { n: 3, page: '/' },
    ],
  ])
})

test('the table has each record once after ten kills of the worker', async () => {
  await kafka.admin().topics.create({ name: 'orders', partitions: 4 })
  let sent = 0
  const ended = new AbortController()
  const sending = (async () => {
    while (!ended.signal.aborted) {
      await send(
        'orders',
        Array.from({ length: 50 }, () => JSON.stringify({ n: sent++, kind: sent % 3 })),
      )
      await pause(50)
    }
  })()
  // The group has only some of the commits, so each worker reads records that the table has.
  let own = await stage.start('killed', 1000)
  await create(own, 'orders', {
    ...sink('orders'),
    ...PLAIN_JSON,
    'tasks.max': '2',
    'iceberg.tables.default-partition-by': 'kind',
    'iceberg.tables.auto-create-props.commit.manifest.min-count-to-merge': '5',
  })
  const hasRows = (count: number): Promise<true> =>
    until(
      `${count} rows`,
      LIMIT_MS,
      async () => ((await lake.rows('shop', 'orders')) >= count ? true : undefined),
      own.output,
    )
  try {
    for (let kills = 0; kills < KILLS; kills++) {
      await hasRows(sent + 1)
      await pause(randomInt(400))
      await own.kill()
      own = await stage.start('killed', 1000)
    }
    ended.abort()
    await sending
    await hasRows(sent)
  } finally {
    ended.abort()
    await own.stop()
  }
  const found = await lake.python(`
numbers = catalog.load_table("shop.orders").scan().to_arrow()["n"].to_pylist()
result = [len(numbers), len(set(numbers)), sum(numbers)]`)
  expect(found).toEqual([sent, sent, (sent * (sent - 1)) / 2])
})
