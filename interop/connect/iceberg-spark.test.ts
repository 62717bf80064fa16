// Spark, with Iceberg's Java library, reads and compacts the tables of the sink.

import { expect, test } from 'vitest'
import { classes, jars, java17 } from '../harness/cache.ts'
import { runCommand } from '../harness/process.ts'
import { startLakeStage, writeTypedRows } from './checks/lake.ts'
import { create, PLAIN_JSON } from './stage.ts'

const OPENED = ['java.nio', 'sun.nio.ch', 'sun.util.calendar', 'java.lang.invoke', 'java.util']

const stage = await startLakeStage()
const { lake, worker, send, sink, hasCommitted } = stage

/** The rows of each statement. */
async function spark(statements: readonly string[]): Promise<unknown[][]> {
  const catalog = Object.entries({ ...lake.catalog, 'io-impl': 'org.apache.iceberg.aws.s3.S3FileIO' })
  const { code, stdout, stderr } = await runCommand(java17, [
    '-XX:TieredStopAtLevel=1',
    ...OPENED.map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`),
    '-Dspark.sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog',
    ...catalog.map(([name, value]) => `-Dspark.sql.catalog.lake.${name}=${value}`),
    '-cp',
    `${classes('spark-iceberg')}:${jars('spark-iceberg')}`,
    'SparkSql',
    ...statements,
  ])
  if (code !== 0) throw new Error(`Spark has failed: ${stderr.replaceAll(/^\tat .*\n/gm, '').slice(-3000)}`)
  const rows = [...stdout.matchAll(/^(\d+) (\{.*)$/gm)]
  return statements.map((_, at) =>
    rows.filter((row) => Number(row[1]) === at).map((row) => JSON.parse(row[2]!) as unknown),
  )
}

test('Spark reads all types and merged manifests, and the sink goes on after its compaction', async () => {
  await writeTypedRows(stage)
  await create(worker, 'orders', {
    ...sink('orders'),
    ...PLAIN_JSON,
    'iceberg.tables.default-partition-by': 'bucket(name, 2)',
    'iceberg.tables.auto-create-props.commit.manifest.min-count-to-merge': '2',
  })
  const sendOrder = async (n: number): Promise<void> => {
    await send('orders', [JSON.stringify({ n, name: `order ${n}` })])
    await hasCommitted('orders', n)
  }
  for (let n = 1; n <= 6; n++) await sendOrder(n)
  const [typed, total, found, , compacted] = await spark([
    `SELECT * FROM lake.shop.typed WHERE id = 9007199254740993 AND name > 'Grüße from a very' AND price = -12.5
      AND day = date '2024-10-04' AND at > timestamp '2027-01-15 08:00:00' AND buyer.city = 'Rome' AND count = 7`.replace(
      'Grüße',
      'Gr\\u00fc\\u00dfe',
    ),
    'SELECT count(*) AS count, sum(n) AS sum FROM lake.shop.orders',
    "SELECT n FROM lake.shop.orders WHERE name IN ('order 2', 'order 3', 'order 5') ORDER BY n",
    "ALTER TABLE lake.shop.orders SET TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')",
    "CALL lake.system.rewrite_data_files(table => 'shop.orders', options => map('rewrite-all', 'true'))",
    'DELETE FROM lake.shop.orders WHERE n = 2',
    "CALL lake.system.expire_snapshots(table => 'shop.orders', older_than => timestamp '2999-01-01 00:00:00')",
  ])
  expect(typed).toMatchObject([
    {
      paid: true,
      weight: 0.1,
      picture: 'AP8=',
      price: -12.5,
      at: '2027-01-15T08:00:00.123Z',
      tags: ['a', 'b'],
      stock: { Rome: 3, Oslo: null },
      buyer: { city: 'Rome' },
    },
  ])
  expect([total, found]).toEqual([[{ count: 6, sum: 21 }], [{ n: 2 }, { n: 3 }, { n: 5 }]])
  expect(compacted).toMatchObject([{ rewritten_data_files_count: 6 }])
  for (let n = 7; n <= 9; n++) await sendOrder(n)
  const numbers = await lake.python(
    'result = sorted(catalog.load_table("shop.orders").scan().to_arrow()["n"].to_pylist())',
  )
  expect(numbers).toEqual([1, 3, 4, 5, 6, 7, 8, 9])
})

test('Spark reads upserted rows, and later upserts find them in its files and in an old partition spec', async () => {
  let sent = 0
  const apply = async (changes: Readonly<Record<string, number | null>>): Promise<void> => {
    const records = Object.entries(changes).map(([key, n]) => ({
      key,
      value: n === null ? null : JSON.stringify({ name: key, n }),
    }))
    await stage.kafka.producer().sendBatch('stock', records)
    sent += records.length
    await hasCommitted('stock', sent)
  }
  await create(worker, 'stock', {
    ...sink('stock'),
    ...PLAIN_JSON,
    'iceberg.tables.upsert-mode-enabled': 'true',
    'iceberg.tables.default-id-columns': 'name',
    'iceberg.tables.default-partition-by': 'truncate(n, 10)',
  })
  await apply({ a: 1, b: 2, c: 3, d: 4, e: 5, f: 20 })
  await apply({ a: 11, f: null })
  await apply({ b: null })
  const select = 'SELECT sort_array(collect_list(concat(name, n))) AS stock FROM lake.shop.stock'
  const [before] = await spark([
    select,
    "CALL lake.system.rewrite_data_files(table => 'shop.stock', options => map('rewrite-all', 'true'))",
  ])
  expect(before).toEqual([{ stock: ['a11', 'c3', 'd4', 'e5'] }])
  await lake.python('catalog.load_table("shop.stock").update_spec().add_identity("name").commit()')
  await apply({ a: null, c: 33 })
  await apply({ d: null, b: 7 })
  expect(await spark([select])).toEqual([[{ stock: ['b7', 'c33', 'e5'] }]])
  expect(
    await lake.python('result = sorted(catalog.load_table("shop.stock").scan().to_arrow()["n"].to_pylist())'),
  ).toEqual([5, 7, 33])
})
