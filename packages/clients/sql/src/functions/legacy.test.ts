import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { TopologyRunner } from '@ottla/streams'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import type { PersistentQuery } from '../catalog/catalog.ts'
import { topologyOf } from '../run/topology.ts'
import { Script } from '../script.test-support.ts'

it('a stored query without a dialect keeps its group keys and column names', async () => {
  await using server = await startKafka({ registry: true })
  await using kafka = new Kafka({ brokers: server.brokers })
  const environment = { kafka, registry: new RegistryClient(server.registryUrl), onProblem: () => {} }
  await using script = new Script(environment)
  await script.run(`create stream s (t time, url string, ksql_col_0 int) with (kafka_topic = 's', partitions = 1, value_format = 'json');
    create table counts as select t::string + url_extract_path(url) as k, count(*) from s group by 1`)
  const resultsOf = async (query: PersistentQuery): Promise<string[]> => {
    const results: string[] = []
    const runner = new TopologyRunner((await topologyOf(query, environment)).topology, {
      now: () => 0,
      output: (topic, { key, value }) => {
        if (topic === 'COUNTS') results.push(String(key), String(value))
      },
    })
    await runner.process('s', {
      key: null,
      value: Buffer.from('{"t":60000,"url":"https://a.example"}'),
      timestamp: 0,
      headers: {},
    })
    return results
  }
  const [current] = script.catalog.queries.values()
  const stored = JSON.stringify({ ...current, dialect: undefined }).replaceAll('KSQL_COL_1', 'KSQL_COL_0')
  expect(await resultsOf(current!)).toEqual(['00:01', '{"KSQL_COL_1":1}'])
  expect(await resultsOf(JSON.parse(stored) as PersistentQuery)).toEqual(['00:01:00.000/', '{"KSQL_COL_0":1}'])
}, 60_000)

it('a stored query without a dialect keeps the default grace period of `emit final`', async () => {
  await using server = await startKafka({ registry: true })
  await using kafka = new Kafka({ brokers: server.brokers })
  const environment = { kafka, registry: new RegistryClient(server.registryUrl), onProblem: () => {} }
  await using script = new Script(environment)
  await script.run(`create stream s (k string) with (kafka_topic = 's', partitions = 1, value_format = 'json');
    create table counts as select k, count(*) as n from s window tumbling (size 1 second) group by k emit final`)
  const [current] = script.catalog.queries.values()
  const results: string[] = []
  const runner = new TopologyRunner((await topologyOf({ ...current!, dialect: 1 }, environment)).topology, {
    now: () => 0,
    output: (topic, { value }) => {
      if (topic === 'COUNTS') results.push(String(value))
    },
  })
  for (const timestamp of [0, 5000, 1, 86_400_000]) {
    await runner.process('s', { key: null, value: Buffer.from('{"k":"a"}'), timestamp, headers: {} })
  }
  expect(results).toEqual(['{"N":2}'])
}, 60_000)
