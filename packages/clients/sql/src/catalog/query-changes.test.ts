import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it } from 'vitest'
import { parseScript } from '../language/statements.ts'
import { type Environment, withSetting } from '../run/environment.ts'
import { buildTopology } from '../run/topology.ts'
import { Script } from '../script.test-support.ts'
import { Catalog } from './catalog.ts'
import { type Change, checksum, draftCommand } from './commands.ts'
import { DIALECT_VERSION } from './migration.ts'

const server = await startKafka({ topics: ['s', 'r', 't', 'u', 'raw', 'people'], registry: true })
const kafka = new Kafka({ brokers: server.brokers })
afterAll(async () => {
  await kafka.close()
  await server.stop()
})
const problems: string[] = []
const environment: Environment = {
  kafka,
  registry: new RegistryClient(server.registryUrl),
  onProblem: (problem) => void problems.push(problem),
}

const declare = (kind: string, name: string, columns: string): string =>
  `create or replace ${kind} ${name} (${columns}) with (kafka_topic = '${name}', value_format = 'json');`
const S = declare('stream', 's', 'k int key, a int, b int')
const T = declare('table', 't', 'id int primary key, x int, y int')
const SOURCES = S + T + declare('stream', 'r', 'j int key, c int') + declare('table', 'u', 'v int primary key, z int')

async function catalogAfter(script: string, initial = Catalog.EMPTY): Promise<Catalog> {
  let [catalog, settings] = [initial, environment]
  for (const statement of parseScript(script)) {
    if (statement.type === 'set') {
      settings = withSetting(settings, statement)
    } else {
      const command = (await draftCommand(statement as Change, catalog, settings))!
      expect(catalog.validate(command)).toBeNull()
      catalog = catalog.with(command)
    }
  }
  return catalog
}

const stream = (select: string): string => `create or replace stream o as select ${select};`
const table = (select: string): string => `create or replace table o as select ${select};`
const FILTER = stream('k, a, b from s where a > 0')
const SUMS = table('k, sum(a / 2) as p, sum(b) as q from s group by k')
const FINAL = table('k, count_distinct(a) as n from s window tumbling (1 hour) group by k emit final')
const LOOKUP = stream('k, x from s join t on k = id')
const PAIRS = stream('k, c from s left join r within 1 hour grace period 1 minute on k = j')
const FOREIGN = table('id, z from t join u on x = v')

it.each([
  [FILTER, 'a > 0', 'b < 9'],
  [FILTER, 'b from', 'b + 1 as b, a * b as c from'],
  [SUMS, 'sum(b) as q from s', 'SUM(e.B) as q, sum(b) - sum(a / 2) as d from s e where a > 0'],
  [FINAL, '(1 hour)', '(size 60 minutes) where a > 0'],
  [LOOKUP, ';', ' where y > 0;'],
  [PAIRS, ';', ' where k > c;'],
  [FOREIGN, 'z from', 'z, y from'],
  [table('x, count(*) as n from s join t on k = id group by x'), 'group', 'where y > 0 group'],
  [table('id, x from t'), ';', ' where y > 0;'],
])('upgrades `%s` from `%s` to `%s`', async (statement, from, to) => {
  const before = await catalogAfter(`${SOURCES} set 'commit.interval.ms' = '7'; ${statement}`)
  const { id, applicationId } = before.ownerOf('O')!
  const changed = statement.replace(from, to)
  expect([...(await catalogAfter(changed, before)).queries.values()]).toMatchObject([
    { id, applicationId, commitIntervalMs: 7, statement: changed.slice(0, -1) },
  ])
})

it.each([
  [FILTER, 'a, b', 'a', 'column B would be removed'],
  [FILTER, 'a, b', 'b, a', 'column A would move'],
  [FILTER, 'b from', "'x' as b from", 'B INTEGER would change to B STRING'],
  [FILTER, ';', ' partition by a;', '"partition by" would change from none to `a`'],
  [FILTER, 'o as', "o with (kafka_topic = 'p') as", 'the topic would change from O to p'],
  [FILTER, 'o as', "o with (value_format = 'avro') as", 'the value format would change from JSON to AVRO'],
  [FILTER.replace('o as', "o with (value_format = 'delimited') as"), 'b from', 'b, 1 as c from', 'no field'],
  [FILTER, 'from s', 'from r', 'the sources would change from stream S to stream R'],
  [FILTER, 'from s', 'from s from 1 hour ago', 'the start position'],
  [SUMS, 'sum(a / 2) as p, sum(b)', 'sum(b) as p, sum(a / 2)', 'from `sum(a / 2)`, `sum(b)` to `sum(b)`, `sum(a / 2)`'],
  [SUMS, 'as q', 'as q, count(*) as n', 'the aggregates'],
  [SUMS, 'sum(a / 2)', 'cast(sum(a / 2e0) as int)', 'the aggregates'],
  [SUMS, ';', ' having sum(b) > 1;', '"having"'],
  [table('a as g, count(*) as n from s group by a'), /\ba\b/g, 'b', '"group by" would change from `a` to `b`'],
  [FINAL, '1 hour', '1 hour, grace period 1 minute', 'the window'],
  [FINAL, 'final', 'changes', '"emit"'],
  [LOOKUP, 'join', 'left join', 'the join would change from inner to left'],
  [LOOKUP, 'x from', 'x, t._size as size from', 'the pseudocolumns'],
  [LOOKUP, 'create', "set 'ottla.table.join' = 'current'; create", 'from temporal to current'],
  [PAIRS, ';', ' where a > c;', 'has not stored the unused column A of S'],
  [LOOKUP, 'x from', 'a as x, x as w from', 'unused column A'],
  [LOOKUP, 'x from', 'x, coalesce(a, 0) as w from', 'unused column A'],
  [PAIRS, '1 hour', '2 hours', 'the join would change'],
  [FOREIGN, 'x = v', 'y = v', 'the join condition'],
  [FOREIGN, ';', ' where z > 0;', '"where"'],
  [table('x, count(*) as n from t group by x'), 'group', 'where y > 0 group', '"where"'],
  [`set 'ottla.unmask' = 'true'; ${FILTER}`, 'true', 'false', 'also requires --unmask'],
])('refuses to change `%s` from `%s` to `%s`', async (statement, from, to, message) => {
  const before = await catalogAfter(SOURCES + statement)
  await expect(catalogAfter(statement.replace(from, to), before)).rejects.toThrow(message)
})

it('appends a column to a source in use, and lets a join select it', async () => {
  const catalog = await catalogAfter(SOURCES + LOOKUP + T.replace('y int', 'y int, w int') + LOOKUP)
  await catalogAfter(LOOKUP.replace('x from', 'x, w from'), catalog)
  expect(problems.at(-1)).toContain('W is null in the rows of T that the join has already stored')
  await expect(catalogAfter(T, catalog)).rejects.toThrow('in use by CSAS_O_4: column W would be removed')
})

it('appends a pruned column to the result of a join, with a warning', async () => {
  await catalogAfter(SOURCES + LOOKUP + LOOKUP.replace('x from', 'x, a from'))
  expect(problems.at(-1)).toMatch(/already buffered have null in A$/)
})

it('filters on any column once a join stores all of them', async () => {
  const catalog = await catalogAfter(`${SOURCES + PAIRS} set 'ottla.join.columns' = 'all'; ${PAIRS}`)
  expect(problems.splice(0).at(-1)).toContain('already buffered have null in A, B')
  await catalogAfter(PAIRS.replace(';', ' where a > c;'), catalog)
  expect(problems).toEqual([])
})

it('refuses a wider key that would move the rows of a joined table', async () => {
  const join = stream('a, x from s join t on k = id partition by a')
  const script = SOURCES + T.replace('value_format', 'format') + join
  const wider = T.replace('value_format', 'format').replace('id int', 'id bigint')
  await expect(catalogAfter(script + wider + join)).rejects.toThrow('the partitioning of the state')
})

it('widens columns, unless stored keys or calculations depend on their types', async () => {
  const wider = T.replace('x int', 'x bigint')
  const replace = (select: string) => catalogAfter(SOURCES + table(select) + wider + table(select))
  expect((await replace('id, x from t')).sources.get('O')!.columns[1]!.type.kind).toBe('BIGINT')
  await replace('y, cast(sum(x) as bigint) as total, max(x) as top from t group by y')
  await expect(replace('x, count(*) from t group by x')).rejects.toThrow('the key would change')
  await expect(replace('y, count(1.0 / x) from t group by y')).rejects.toThrow('from X INTEGER to X BIGINT')
  await expect(catalogAfter(T, await replace('id, x from t'))).rejects.toThrow('X BIGINT would change to X INTEGER')
})

it('widens a sum together with its decimal column', async () => {
  const script = (type: string): string => T.replace('x int', `x ${type}`) + table('y, sum(x) from t group by y')
  const catalog = await catalogAfter(script('decimal(7, 2)') + script('decimal(14, 4)'))
  expect(catalog.sources.get('O')!.columns[1]!.type).toMatchObject({ precision: 24, scale: 4 })
})

it('does not start a second copy of an insert after its source was replaced', async () => {
  const insert = 'insert into r select k as j, a as c from s;'
  const catalog = await catalogAfter(SOURCES + insert + S.replace('b int', 'b int, d int'))
  await expect(catalogAfter(insert, catalog)).rejects.toThrow('is already running as INSERTQUERY_4')
})

it.each([9, DIALECT_VERSION + 1])(
  'can drop a query of the unknown dialect %i, but not run or replace it',
  async (dialect) => {
    const query = { ...(await catalogAfter(SOURCES + FILTER)).ownerOf('O')!, dialect }
    const catalog = (await catalogAfter(SOURCES)).with({ type: 'create', source: query.sink, query, replaces: false })
    await expect(buildTopology(query, environment)).rejects.toThrow(`uses SQL dialect ${dialect}`)
    await expect(catalogAfter(FILTER.replace('0', '1'), catalog)).rejects.toThrow(`uses SQL dialect ${dialect}`)
    expect((await catalogAfter('drop stream o', catalog)).queries.size).toBe(0)
  },
)

it('keeps the sampled types of an undeclared topic', async () => {
  await kafka.producer().send('raw', { value: '{"n":1}' })
  const before = await catalogAfter(table('n, count(*) from raw group by n'))
  await kafka.producer().send('raw', { value: '{"n":"x","m":1}' })
  const after = await catalogAfter(table('n, count(*) from raw where m > 0 group by n'), before)
  expect(after.ownerOf('o')!.sources[0]!.columns[0]).toEqual(before.ownerOf('o')!.sources[0]!.columns[0])
})

it('without a server, continues the state of an earlier release, and refuses a replacement', async () => {
  const run = async (statement: string) => {
    await using script = new Script(environment)
    await script.run(S + statement)
    return [...script.catalog.queries.values()][0]!
  }
  const applicationId = `sql-O-${checksum(FILTER + S)}`
  await kafka.admin().groups.commit(applicationId, [{ topic: 's', partition: 0, offset: 0 }])
  expect(await run(FILTER)).toMatchObject({ dialect: 1, applicationId })
  const fresh = FILTER.replace('o as', 'fresh as')
  expect([(await run(fresh)).dialect, (await run(fresh)).dialect]).toEqual([DIALECT_VERSION, DIALECT_VERSION])
  await expect(run(fresh.replace('0', '1'))).rejects.toThrow('only a SQL server can replace')
}, 60_000)

it('refuses an aggregate that only resembles a stored one', async () => {
  const before = await catalogAfter(SUMS, await catalogAfter(SOURCES))
  await expect(catalogAfter(SUMS.replace('as q', 'as q, sum(a / 2.0) as r'), before)).rejects.toThrow('the aggregates')
})

it('refuses to group by a field that differs only in case', async () => {
  const statement = table('_value->g as g, count(*) as n from raw group by _value->g')
  const before = await catalogAfter(statement)
  await expect(catalogAfter(statement.replaceAll('->g', '->G'), before)).rejects.toThrow('"group by"')
})

it('refuses to aggregate a `_value` that has gained a column', async () => {
  const statement = table('k, count_distinct(_value) as n from s group by k')
  const before = await catalogAfter(SOURCES + statement + S.replace('b int', 'b int, d int'))
  await expect(catalogAfter(statement, before)).rejects.toThrow('without the new column D')
})

it('does not let a replacement select stored keys that have since been tagged', async () => {
  const join = stream('a, age from s join people on a = age')
  const before = await catalogAfter(S + declare('table', 'people', 'email string primary key, age int') + join)
  const fields = [{ name: 'email', type: 'string', 'confluent:tags': ['PII'] }]
  await environment.registry.register('people-key', 'AVRO', JSON.stringify({ type: 'record', name: 'P', fields }), true)
  await expect(catalogAfter(join.replace('age from', 'age, email from'), before)).rejects.toThrow('--unmask')
})
