/** Queries share their process, and their account, with other users. */
import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { type Change, prepareCommand } from '../catalog/commands.ts'
import { parse } from '../language/statements.ts'
import type { Statement } from '../language/syntax.ts'
import { Script } from '../script.test-support.ts'
import { Query } from './query.ts'

const HEAVY = "len(lpad('', 8000000, 'a'))"

async function setUp(count: number, onProblem: () => void = () => {}) {
  const server = await startKafka({ registry: true, topics: [{ name: 'a', partitions: 1 }] })
  const kafka = new Kafka({ brokers: server.brokers })
  const environment = { kafka, registry: new RegistryClient(server.registryUrl), onProblem }
  const script = new Script(environment)
  onTestFinished(async () => {
    await script[Symbol.asyncDispose]()
    await kafka.close()
    await server.stop()
  })
  const records = Array.from({ length: count }, (_, at) => ({ key: `${at}`, value: '{"n":1}' }))
  await kafka.producer().sendBatch('a', records)
  await script.run("create stream a (n int) with (kafka_topic = 'a', value_format = 'json')")
  return { script, environment }
}

it('limits the total steps for all join matches of a record', async () => {
  const { script, environment } = await setUp(1)
  await script.run(`create stream b (n int) with (kafka_topic = 'b', partitions = 1, value_format = 'json');
    ${'insert into b (rowtime, n) values (unix_timestamp() - 60000, 1);'.repeat(20)}`)
  const select = parse(`select a.n from a join b within 1 hour on a.n = b.n where ${HEAVY} = 0`)
  const query = await Query.open(select as Statement & { type: 'select' }, script.catalog, environment, {
    onMemory: () => {},
  })
  const view = { add: async () => {}, caughtUp: async () => {} }
  await expect(query.run(view, new AbortController().signal)).rejects.toThrow('exceeded the work limit')
})

it('lets other work run between the slow records of a persistent query', async () => {
  const { script } = await setUp(20)
  const seen = new Set<number>()
  const timer = setInterval(() => seen.add(script.problems.length), 0)
  onTestFinished(() => clearInterval(timer))
  await script.run(`set 'ottla.on.failed.expression' = 'null'; create stream c as select ${HEAVY} * 1000 as n from a`)
  expect(script.problems).toHaveLength(20)
  expect(seen.size).toBeGreaterThan(6)
})

it('registers the schema of an insert as its author', async () => {
  const { script, environment } = await setUp(1)
  await environment.kafka.admin().topics.create({ name: 'd', partitions: 1 })
  await script.run("create stream d (n int) with (kafka_topic = 'd', value_format = 'avro')")
  await prepareCommand(parse('insert into d select n from a') as Change, script.catalog, environment)
  expect(await environment.registry.latestVersion('d-value')).not.toBeNull()
})
