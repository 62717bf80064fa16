// `connect create URL --topics` copies SQL results with their keys, types and deletes, and follows wider types.
import { afterAll, describe, expect, test } from 'vitest'
import { runOttla } from '../harness/targets/ottla.ts'
import { startDatabaseServer } from './databases.ts'
import { Platform } from './platform.ts'

const POLL = { timeout: 60_000, interval: 200 }
const [platform, postgres, mariadb] = await Promise.all([
  Platform.start(3),
  startDatabaseServer('postgres'),
  startDatabaseServer('mariadb'),
])
const databases = [await postgres.createDatabase('postgres_mart'), await mariadb.createDatabase('mariadb_mart')]
await databases[1]!.execute('ALTER DATABASE COLLATE utf8mb4_general_ci')

afterAll(async () => {
  for (const resource of [platform, ...databases]) await resource[Symbol.asyncDispose]()
  await Promise.all([postgres.stop(), mariadb.stop()])
})

const order = (time: number, values: string): string =>
  `insert into orders (rowtime, country, shop, price, sold) values (${time}, ${values}, '2024-02-29');`
const MIDNIGHT = new Date().setUTCHours(-24, 0, 0, 0)

await platform.service('OTTLA_SQL', ['sql', 'server'], '/healthcheck')
await platform.cli(
  'sql',
  `create stream orders (country string, shop int, price decimal(7,2), sold date) with (kafka_topic='orders', value_format='json', partitions=1);
  ${order(MIDNIGHT, "'Chile', 1, 0.10")} ${order(MIDNIGHT + 1000, "'Chile', 1, 0.20")}
  ${order(MIDNIGHT + 2000, "'chile', 2, 5")} ${order(MIDNIGHT + 3_600_000, "'Chile', 3, 7")}
  create table revenue as select country, sum(price) as total, max(sold) as latest from orders group by country;
  create table singles as select shop, count(*) as n from orders group by shop having count(*) = 1;
  create table daily with (key_format='json') as select sold, country, count(*) as n from orders group by sold, country;
  create table hourly with (format='avro') as select country, count(*) as n from orders window tumbling (size 1 hour) group by country;
  create table visits as select shop, count(*) as n from orders window session (1 minute) group by shop;
  create stream sales as select shop, price from orders partition by shop;`,
)

/** Produces JSON with embedded schemas to a compacted topic. */
async function produce(
  topic: string,
  fields: readonly object[],
  rows: readonly (readonly [unknown, object | null])[],
): Promise<void> {
  const encode = (some: readonly object[], payload: object): string =>
    JSON.stringify({ schema: { type: 'struct', fields: some }, payload })
  const records = rows.map(([id, row]) => ({
    key: encode(fields.slice(0, 1), { id }),
    value: row && encode(fields.slice(1), row),
  }))
  await platform.kafka.producer().sendBatch(topic, records)
}

const ENVELOPES = ['--key-format', 'envelope', '--value-format', 'envelope']

describe.each(databases)('into $dialect', (database) => {
  const { dialect, url } = database
  const copy = (topics: string, ...args: string[]): Promise<string> =>
    platform.cli('connect', 'create', url, '--topics', topics, ...args)
  const createTopic = (name: string): Promise<unknown> =>
    platform.kafka.admin().topics.create({ name, partitions: 1, configs: { 'cleanup.policy': 'compact' } })

  async function expectRows(query: string, expected: readonly string[]): Promise<void> {
    const read = async (): Promise<string[]> => [
      ...(await platform.failures()),
      ...(await database.query(query).catch((error) => [[String(error)]])).map((row) => row.join('|')).sort(),
    ]
    await expect.poll(read, POLL).toEqual(expected)
  }

  test('keeps primitive, composite and windowed keys', async () => {
    await database.execute('CREATE TABLE singles (shop int PRIMARY KEY, n bigint); INSERT INTO singles VALUES (1, 1)')
    await copy('REVENUE,SINGLES,DAILY,HOURLY,VISITS,SALES', '--merge')
    await expectRows('SELECT country, round(total, 4), latest FROM revenue', [
      'Chile|7.3000|2024-02-29',
      'chile|5.0000|2024-02-29',
    ])
    await expectRows('SELECT * FROM singles', ['2|1', '3|1'])
    await expectRows('SELECT sold, country, n FROM daily', ['2024-02-29|Chile|3', '2024-02-29|chile|1'])
    await expectRows('SELECT country, extract(hour FROM windowstart), n FROM hourly', [
      'Chile|0|2',
      'Chile|1|1',
      'chile|0|1',
    ])
    await expectRows('SELECT shop, round(extract(second FROM windowend)), n FROM visits', ['1|1|2', '2|2|1', '3|0|1'])
    await expectRows('SELECT shop FROM sales', ['1', '1', '2', '3'])
    // The command accepts the tables that its sinks have created.
    await copy('DAILY,HOURLY', '--dry-run')
  })

  test('refuses a copy that would merge rows', async () => {
    await database.execute('CREATE TABLE countries (country varchar(20) PRIMARY KEY, n bigint UNIQUE)')
    const target = ['--tables', 'countries', '--omit-fields']
    await expect(copy('HOURLY', ...target)).rejects.toThrow('identified by (COUNTRY, WINDOWSTART)')
    expect(await copy('REVENUE', ...target, '--name', `countries-${dialect}`).catch(String)).toContain(
      dialect === 'mariadb' ? 'may overwrite another row' : 'Warning: the unique index on (n)',
    )
    const { brokers } = await platform.kafka.admin().cluster.describe()
    const withoutSql = {
      OTTLA_BROKERS: `${brokers[0]!.host}:${brokers[0]!.port}`,
      OTTLA_REGISTRY: await platform.service('OTTLA_REGISTRY', ['registry'], '/subjects'),
    }
    for (const topic of ['HOURLY', 'SINGLES']) {
      await expect(runOttla(['connect', 'create', url, '--topics', topic, '--dry-run'], withoutSql)).rejects.toThrow(
        'binary or windowed',
      )
    }
  })

  test('treats NULL as a key', async () => {
    const topic = `${dialect}_groups`
    const fields = [
      { field: 'id', type: 'int32', optional: true },
      { field: 'n', type: 'int32' },
    ]
    await createTopic(topic)
    await produce(topic, fields, [
      [null, { n: 1 }],
      [0, { n: 2 }],
      [null, { n: 3 }],
    ])
    await copy(topic, ...ENVELOPES)
    await expectRows(`SELECT * FROM ${topic}`, ['0|2', '|3'])
    await produce(topic, fields, [[null, null]])
    await expectRows(`SELECT * FROM ${topic}`, ['0|2'])
  })

  test('widens the columns of an existing table instead of rounding', async () => {
    const topic = `${dialect}_items`
    const [identity, timestamp, float] =
      dialect === 'postgres'
        ? ['GENERATED ALWAYS AS IDENTITY', 'timestamp(0)', 'real']
        : ['AUTO_INCREMENT', 'datetime', 'float']
    await database.execute(`CREATE TABLE ${topic} (id int ${identity} PRIMARY KEY, price decimal(5,2), name varchar(3) DEFAULT 'new',
      seen ${timestamp}, weight ${float}, n int DEFAULT 7, twice int GENERATED ALWAYS AS (n * 2) STORED)`)
    const fields = [
      { field: 'id', type: 'int64' },
      { field: 'price', type: 'bytes', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '4' } },
      { field: 'name', type: 'string' },
      { field: 'seen', type: 'int64', name: 'io.debezium.time.MicroTimestamp' },
      { field: 'weight', type: 'double' },
      { field: 'n', type: 'int32', optional: true, default: 7 },
      { field: 'twice', type: 'int32', optional: true },
    ]
    await database.execute(`INSERT INTO ${topic} (n) VALUES (1)`)
    await createTopic(topic)
    await produce(topic, fields, [
      [1, null],
      [2 ** 40, { price: 0.0049, name: 'teapot', seen: 1, weight: 0.1 + 0.2, n: null }],
    ])
    await copy(topic, ...ENVELOPES, '--merge')
    await expectRows(`SELECT * FROM ${topic}`, [
      '1099511627776|0.0049|teapot|1970-01-01 00:00:00.000001|0.30000000000000004||',
    ])
    expect(await database.query(`INSERT INTO ${topic} (n) VALUES (1) RETURNING name`)).toEqual([['new']])
  })
})
