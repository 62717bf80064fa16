import { Kafka, partitionOfKey } from '@ottla/client'
import { findApplications, impactOfAddingPartitions } from '@ottla/platform'
import { RegistryClient } from '@ottla/schema'
import { expect, it } from 'vitest'
import { parse } from '../language/statements.ts'
import { RunningQuery } from '../run/persistent-query.ts'
import { recordsOf, startScript } from '../script.test-support.ts'

const PARTITIONS = 6
const IDS = Array.from({ length: 20 }, (_, id) => id)

it.each([
  { type: 'string', format: 'kafka', encode: (id: number) => Buffer.from(`${id}`) },
  { type: 'string', format: 'json', encode: (id: number) => Buffer.from(`"${id}"`) },
  { type: 'int', format: 'kafka', encode: (id: number) => Buffer.of(0, 0, 0, id) },
  { type: 'bigint', format: 'kafka', encode: (id: number) => Buffer.of(0, 0, 0, 0, 0, 0, 0, id) },
])('repartitions only misplaced records when grouping by a $format $type key', async ({ type, format, encode }) => {
  const { kafka, script } = await startScript({ clicks: PARTITIONS })
  const records = IDS.map((id) => ({ key: encode(id), value: '{"page":1}' }))
  const misplaced = { ...records[0]!, partition: (partitionOfKey(encode(0), PARTITIONS) + 1) % PARTITIONS }
  await kafka.producer().sendBatch('clicks', [...records, misplaced])
  await script.run(`create stream clicks (id ${type} key, page int) with (kafka_topic = 'clicks', key_format = '${format}', value_format = 'json');
    create table counts as select id, count(*) as n from clicks group by id`)

  const [running] = script.running.values()
  for (const id of IDS) expect(await running!.rows([id])).toMatchObject([{ value: { N: id === 0 ? 2 : 1 } }])
  const topic = `${running!.query.applicationId}-groups-repartition`
  const ends = await kafka.admin().offsets.list([topic], 'end')
  expect(ends.filter(({ offset }) => offset > 0)).toHaveLength(1)
})

const intKey = (id: number): Buffer => Buffer.of(0, 0, 0, id)

async function startJoin() {
  const { kafka, script } = await startScript({ clicks: 3, users: 2 })
  const producer = kafka.producer()
  const addUser = (id: number) => producer.send('users', { key: intKey(id), value: `{"age":${id}}`, partition: id % 2 })
  await Promise.all(IDS.map(addUser))
  await script.run(`create stream clicks (k int key, page int, url string) with (kafka_topic = 'clicks', value_format = 'json');
    create table users (id int primary key, age int) with (kafka_topic = 'users', value_format = 'json');
    set 'ottla.join.wait.ms' = '60000';
    create stream ages as select k, age from clicks left join users on k = id where page > 0`)
  const click = (id: number | null, shift = 0) => {
    const key = id === null ? null : intKey(id)
    return producer.send('clicks', {
      key,
      value: '{"page":1}',
      partition: (partitionOfKey(intKey(id ?? 0), 3) + shift) % 3,
    })
  }
  const ages = async () => (await recordsOf(kafka, 'AGES')).map(({ value }) => String(value)).sort()
  return { kafka, script, query: script.catalog.ownerOf('AGES')!, addUser, click, ages }
}

it('repartitions only misplaced records in a join by key, and delays only those without a match', async () => {
  const { kafka, script, query, addUser, click, ages } = await startJoin()
  await Promise.all([...IDS.map((id) => click(id)), click(0, 1), click(null)])
  await expect.poll(ages, { timeout: 50_000 }).toEqual([...IDS, 0, null].map((age) => `{"AGE":${age}}`).sort())
  const ends = await kafka.admin().offsets.list([`${query.applicationId}-join-1-repartition`], 'end')
  expect(ends.filter(({ offset }) => offset > 0)).toHaveLength(1)

  await click(99)
  // This result shows that the query has fetched records since.
  await click(IDS.find((id) => partitionOfKey(intKey(id), 3) !== partitionOfKey(intKey(99), 3))!)
  await expect.poll(async () => (await ages()).length).toBeGreaterThan(IDS.length + 2)
  await addUser(99)
  await expect.poll(ages).toContain('{"AGE":99}')

  const executionPlan = `Project k, age
  Filter page > 0
    Join left on k = id [repartition: misplaced records only]
      Prefilter page > 0
        Scan stream CLICKS [value columns: PAGE]
      Scan table USERS`
  expect(await script.execute(parse(`explain ${query.id}`))).toMatchObject({ inspection: { executionPlan } })
})

it('keeps its state after partitions were added to a source', async () => {
  const { brokers, kafka, script } = await startScript({ clicks: 2 })
  const ids = ['a', 'b', 'c', 'd', 'e', 'f']
  const clicks = ids.map((key) => ({ key, value: '{"page":1}' }))
  await kafka.producer().sendBatch('clicks', clicks)
  await script.run(`create stream clicks (id string key, page int) with (kafka_topic = 'clicks', value_format = 'json');
    create table counts as select id, count(*) as n from clicks group by id`)
  await script.close()
  await kafka.admin().topics.addPartitions('clicks', 5)
  const [query] = script.catalog.queries.values()
  const registry = new RegistryClient('http://127.0.0.1:1')
  await using newClient = new Kafka({ brokers })
  await newClient.producer().sendBatch('clicks', clicks)
  const restarted = await RunningQuery.open(query!, { kafka: newClient, registry, onProblem: () => {} })
  await Promise.race([restarted.run(), restarted.caughtUp()])
  const rows = await Promise.all(ids.map((id) => restarted.rows([id])))
  await restarted.close()
  expect(rows.flat()).toMatchObject(ids.map(() => ({ value: { N: 2 } })))
})

it('declares that latest_by_offset needs the order of a key, and that a count does not', async () => {
  const { kafka, script } = await startScript({ clicks: 2 })
  await kafka.producer().send('clicks', { key: 'a', value: '{"page":1}' })
  await script.run(`create stream clicks (id string key, page int) with (kafka_topic = 'clicks', value_format = 'json');
    create table counts as select id, count(*) as n from clicks group by id;
    create table pages as select id, latest_by_offset(page) as page from clicks group by id`)
  const { problems } = await impactOfAddingPartitions(kafka, await findApplications(kafka), 'clicks')
  expect(problems).toEqual([expect.stringMatching(/^sql-PAGES-.* out of order$/)])
})

it('refuses a new query that would repeat the records of a terminated one', async () => {
  const { kafka, script } = await startScript({ clicks: 1 })
  await kafka.producer().send('clicks', { key: 'a', value: '{"page":1}' })
  const create = 'create or replace stream copies as select * from clicks'
  await script.run(
    `create stream clicks (id string key, page int) with (kafka_topic = 'clicks', value_format = 'json'); ${create}`,
  )
  await script.run('terminate all')
  await expect(script.run(create)).rejects.toThrow('already has records, which this query may repeat')
})
