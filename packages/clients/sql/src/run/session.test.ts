import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { beforeAll, expect, it } from 'vitest'
import { Catalog, type Command } from '../catalog/catalog.ts'
import { type Change, prepareCommand } from '../catalog/commands.ts'
import { jsonText } from '../functions/json.ts'
import { parse, parseScript } from '../language/statements.ts'
import { recordsOf, Script } from '../script.test-support.ts'
import { runPullQuery } from './pull.ts'
import { buildTopology } from './topology.ts'

let kafka: Kafka
let registry: RegistryClient
beforeAll(async () => {
  const server = await startKafka({ registry: true })
  kafka = new Kafka({ brokers: server.brokers })
  registry = new RegistryClient(server.registryUrl)
  return async () => {
    await kafka.close()
    await server.stop()
  }
})

const options = { timeout: 60_000 }
const open = (): Script => new Script({ kafka, registry })
const declare = (what: string, topic: string, more = "value_format = 'json'"): string =>
  `create ${what} with (kafka_topic = '${topic}', partitions = 2, ${more});`
const stored = async (topic: string): Promise<unknown[]> =>
  (await recordsOf(kafka, topic)).map(({ key, value }) => [key?.toString('hex'), value?.toString()])

const FLAT = 'b boolean, i int, l bigint, d double, n decimal(6, 2), s string, y bytes, dt date, tm time, ts timestamp'
const FLAT_VALUES = `true, -1, 9007199254740993, 0.5, 12.5, 'a,"b"', to_bytes('00ff', 'hex'), '1969-12-31', '10:00:01', '2026-02-14T08:00:00.123'`
const FLAT_JSON = `"B":true,"I":-1,"L":9007199254740993,"D":0.5,"N":12.50,"S":"a,\\"b\\"","Y":{"base64":"AP8="},"DT":"1969-12-31","TM":"10:00:01.000","TS":"2026-02-14T08:00:00.123Z"`

it.each(['json', 'json_sr', 'avro', 'protobuf', 'delimited'])(
  'writes and reads all types in %s',
  options,
  async (format) => {
    await using script = open()
    const isFlat = format === 'delimited'
    const columns = `k1 int key, k2 string key, ${FLAT}${isFlat ? '' : ', a array<struct<x int>>, m map<string, date>'}`
    const rows = await script.run(`${declare(`stream t (${columns})`, `all-${format}`, `format = '${format}'`)}
    insert into t values (1, 'k', ${FLAT_VALUES}${isFlat ? '' : ", array[struct(x := 1)], map('k' := '2026-02-14')"});
    create stream copy with (kafka_topic = 'copy-${format}') as select * from t;
    select * from copy`)
    const fields = `${FLAT_JSON}${isFlat ? '' : ',"A":[{"X":1}],"M":{"k":"2026-02-14"}'}`
    expect([rows.map(jsonText), script.problems]).toEqual([[`{"K1":1,"K2":"k",${fields}}`], []])
    if (format === 'json' || isFlat) return
    const inferred = await script.run(
      `create stream u with (kafka_topic = 'copy-${format}', value_format = '${format}'); select * from u`,
    )
    expect(inferred.map(jsonText)).toEqual([`{${fields}}`])
  },
)

it('stores keys and JSON as ksqlDB does', options, async () => {
  await using script = open()
  await script.run(`${declare('stream t (id bigint key, day date, at timestamp, raw bytes, note string)', 'forms')}
    insert into t (rowtime, id, day, at, raw) values (5, 258, '1970-01-03', '1970-01-01T00:00:01', to_bytes('hi', 'utf8'))`)
  expect(await stored('forms')).toEqual([['0000000000000102', '{"DAY":2,"AT":1000,"RAW":"aGk=","NOTE":null}']])
  expect(await script.run('select rowtime, rowoffset from t')).toEqual([{ ROWTIME: 5, ROWOFFSET: 0 }])
})

it('writes with the schema and the rules that a subject has, and divides its integers', options, async () => {
  const schema = JSON.stringify({ type: 'record', name: 'Bill', fields: [{ name: 'cents', type: 'int' }] })
  const rule = { name: 'positive', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'message.cents > 0' }
  await registry.call('POST', '/subjects/bills-value/versions', { schema, ruleSet: { domainRules: [rule] } })
  await using script = open()
  await script.run(`${declare('stream b', 'bills', "value_format = 'avro'")} insert into b values (250)`)
  await expect(script.run('insert into b values (-1)')).rejects.toThrow('positive')
  expect(await script.run('select cents / 100 as euros from bills')).toEqual([{ euros: 2 }])
  expect(await registry.call('GET', '/subjects/bills-value/versions')).toEqual([1])
})

it('reads headers, and skips records that do not fit', options, async () => {
  await using script = open()
  await script.run("set 'ottla.on.bad.record' = 'skip'")
  await script.run(
    declare(
      "stream t (n int, trace bytes header('trace'), every array<struct<key string, value bytes>> headers)",
      'mixed',
    ),
  )
  const records = ['{"n":"x"}', 'no JSON', '{"n":"5"}'].map((value) => ({
    value,
    partition: 0,
    headers: { trace: 'a' },
  }))
  await kafka.producer().sendBatch('mixed', records)
  expect(await script.run("select n, from_bytes(trace, 'utf8') as trace, every[1]->key from t")).toEqual([
    { N: 5, TRACE: 'a', KEY: 'trace' },
  ])
  expect(await script.run("select _size from `mixed` where _headers['trace'] = 'a' limit 1")).toEqual([{ _size: 9 }])
  expect(script.problems).toEqual([
    "skipped a record of mixed, partition 0, offset 0: N is the text 'x', which is not a valid INTEGER",
    'skipped a record of mixed, partition 0, offset 1: the value is not a JSON object',
  ])
})

it('deletes a row of a table only if it was there, and finds rows by their key in the store', options, async () => {
  await using script = open()
  await script.run(`${declare('stream moves (account int, amount int)', 'moves')}
    insert into moves (rowtime, account, amount) values (1000, 1, -5);
    create table rich as select account, sum(amount) as total from moves group by account having sum(amount) > 0;
    create table hours as select account, count(*) as n from moves window tumbling (size 1 hour) group by account;
    create table richer as select account, total * 2 as twice from rich where total > 10`)
  for (const [time, account, amount] of [
    [2000, 1, 6],
    [3_600_000, 1, -6],
    [3000, 2, 20],
  ]) {
    await script.run(`insert into moves (rowtime, account, amount) values (${time}, ${account}, ${amount})`)
  }
  expect((await stored('RICH')).toSorted((one, other) => (String(one) < String(other) ? -1 : 1))).toEqual([
    ['00000001', undefined],
    ['00000001', '{"TOTAL":1}'],
    ['00000002', '{"TOTAL":20}'],
  ])
  expect(await stored('RICHER')).toEqual([['00000002', '{"TWICE":40}']])

  const pulled = async (text: string): Promise<unknown> => {
    const running = [...script.running.values()].find(({ query }) =>
      text.includes(` ${query.sink.name.toLowerCase()} `),
    )!
    const found = await runPullQuery(parse(text) as Parameters<typeof runPullQuery>[0], running, {
      kafka,
      registry,
      onProblem: (problem: string) => expect.fail(problem),
    })
    if (found !== null) expect(found.rows).toEqual(await script.run(text))
    return found?.rows
  }
  expect(await pulled('select * from rich where account in (1, 2, 3)')).toEqual([{ ACCOUNT: 2, TOTAL: 20 }])
  expect(await pulled('select twice + 1 as x from richer where 2 = account')).toEqual([{ X: 41 }])
  expect(await pulled('select * from hours where account = 1 and windowstart < 5')).toEqual([
    { ACCOUNT: 1, WINDOWSTART: 0, WINDOWEND: 3_600_000, N: 2 },
  ])
  expect(await pulled("select lpad('', 5000000, 'a') from rich where account = 2")).toBeUndefined()
  expect(await pulled('select * from rich where account = 2 or total > 0')).toBeUndefined()
})

it('joins streams and foreign keys, in a query and in a persistent one', options, async () => {
  await using script = open()
  const streams = 'select a.id, x, y from a join b within 1 minute on a.id = b.id'
  const tables = 'select p.id, name from p join q on p.other = q.id'
  await script.run(`${declare('stream a (id int key, x int)', 'a')} ${declare('stream b (id int, y int)', 'b')}
    ${declare('table p (id int primary key, other int)', 'p')} ${declare('table q (id int primary key, name string)', 'q')}
    insert into a values (1, 10); insert into b values (1, 20); insert into p values (1, 7); insert into q values (7, 'seven');
    create stream ab as ${streams}; create table pq as ${tables}`)
  for (const query of [streams, 'select * from ab']) {
    expect(await script.run(query)).toEqual([{ A_ID: 1, X: 10, Y: 20 }])
  }
  for (const query of [tables, 'select * from pq']) {
    expect(await script.run(query)).toEqual([{ P_ID: 1, NAME: 'seven' }])
  }
})

it('shows, describes, explains, terminates and drops', options, async () => {
  await using script = open()
  await script.run(`${declare('stream src (id int key, n int)', 'src')} ${declare('stream dst (id int key, n bigint)', 'dst')}
    insert into src values (1, 1); set 'auto.offset.reset' = 'latest';
    insert into dst select * from src; create stream if not exists src (x int);
    create stream twice with (value_format = 'avro') as select id, n * 2 as n from src; insert into src values (2, 2)`)
  expect(await script.run('select * from dst')).toEqual([{ ID: 2, N: 2 }])
  expect((await script.run('show streams')).map(({ name }) => name)).toEqual(['SRC', 'DST', 'TWICE'])
  expect((await script.run('show queries')).map(({ id }) => id)).toEqual(['INSERTQUERY_2', 'CSAS_TWICE_3'])
  const columns = [
    { name: 'ID', type: 'INTEGER', role: 'key' },
    { name: 'N', type: 'INTEGER', role: 'value' },
  ]
  for (const question of [
    'describe twice',
    'explain csas_twice_3',
    'explain select * from src',
    'explain create stream x as select * from src',
  ]) {
    expect(await script.run(question)).toEqual(columns)
  }
  expect(await script.run('describe `src`')).toEqual([{ name: 'N', type: 'DECIMAL', role: 'value' }])

  await expect(script.run('drop stream dst')).rejects.toThrow('terminate INSERTQUERY_2')
  await script.run(
    'terminate insertquery_2; drop stream dst; drop stream twice delete topic; drop stream if exists twice',
  )
  const topics = (await kafka.admin().topics.list()).map(({ name }) => name)
  expect(topics.filter((name) => /dst|twice|^x$/i.test(name))).toEqual(['dst'])
  expect([script.running.size, await registry.latestVersion('TWICE-value')]).toEqual([0, null])
})

it('gets the same catalog and topologies from stored commands, without the registry', options, async () => {
  const environment = { kafka, registry, onProblem: (problem: string) => expect.fail(problem) }
  await kafka.admin().topics.create({ name: 'plain', partitions: 1 })
  await kafka.producer().send('plain', { value: '{"n":1}' })
  const commands: Command[] = []
  const statements = parseScript(`${declare('stream s (n int)', 'numbers', "value_format = 'avro'")}
    create stream same with (kafka_topic = 'numbers', value_format = 'avro');
    create table counts as select n, count(*) from same group by n;
    create table others as select n, count(*) from plain group by n`)
  for (const statement of statements) {
    commands.push((await prepareCommand(statement as Change, Catalog.of(commands), environment))!)
  }
  const [catalog, again] = [Catalog.of(commands), Catalog.of(JSON.parse(JSON.stringify(commands)) as Command[])]
  expect(again).toStrictEqual(catalog)
  for (const query of again.queries.values()) {
    const { topology } = await buildTopology(query, {
      ...environment,
      registry: new RegistryClient('http://127.0.0.1:1'),
    })
    expect(topology.describe()).toContain('stores: [results]')
  }
  expect(again.queries.size).toBe(2)
  // Of two servers that write at once, the first one wins.
  const late = Catalog.of([...commands.slice(0, 2), { type: 'drop', name: 'SAME', deletesTopic: false }, commands[2]!])
  expect([[...late.sources.keys()], late.queries.size, late.version]).toEqual([['S'], 0, 4])
})

it.each([
  [
    "create stream x (n int) with (kafka_topic = 'missing', value_format = 'json')",
    'set PARTITIONS in the WITH clause',
  ],
  ["create stream x (n int) with (kafka_topic = 'base', value_format = 'json', partitions = 5)", 'with PARTITIONS = 2'],
  [
    "create stream x (n int) with (kafka_topic = 'base', value_format = 'json', retention_ms = 5)",
    'with RETENTION_MS =',
  ],
  [
    declare('stream x (n int)', 'x', "value_format = 'json', value_schema_id = 1"),
    'VALUE_SCHEMA_ID applies only to AVRO',
  ],
  [declare('stream x (n int)', 'x', "value_format = 'xml'"), 'set VALUE_FORMAT to one of'],
  [declare('stream x', 'x', "value_format = 'avro'"), 'the registry has no AVRO schema for x-value'],
  [declare('table x (n int)', 'x'), 'a table requires a primary key'],
  [declare('stream x (a int key, b int key, n int)', 'x'), 'KAFKA cannot store A and B'],
  [declare('stream x (rowtime int)', 'x'), 'ROWTIME is a reserved system column'],
  [declare('stream x (n int)', 'x', "value_format = 'json', timestamp = 'n'"), 'must be a BIGINT, a TIMESTAMP'],
  [declare('stream base (n int)', 'base'), 'stream BASE already exists'],
  ['create stream x as select n from base', "the SELECT list must include the result's key, ID"],
  ["create stream x with (kafka_topic = 'base') as select * from base", 'because it reads that topic'],
  ['insert into base select id, n * 1.5 as n from base', 'but BASE has ID INTEGER KEY, N INTEGER'],
  ["insert into base values (1, 'many')", 'which is not a valid INTEGER'],
  ['drop table base', 'BASE is a stream'],
  ['terminate nobody', 'query NOBODY does not exist'],
  ["set 'linger.ms' = '1'", 'is not supported'],
  ['show streams;\nprint base', 'from orders emit changes (line 2, character 1)'],
  ['LIST STREAMS EXTENDED', '"show streams extended" is not supported. Use `describe NAME`'],
])('explains what is wrong in: %s', async (statement, message) => {
  await using script = open()
  await script.run(declare('stream base (id int key, n int)', 'base'))
  await expect(script.run(statement)).rejects.toThrow(message)
})
