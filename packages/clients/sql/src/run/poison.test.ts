/** A persistent query tries a failed record again for ever, so no record may make it fail. */
import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { Script } from '../script.test-support.ts'

it.each([
  ['a number with a huge exponent', '1', '{"n":"1e5000"}', 'select id, n from t'],
  ['a key that is null', 'null', '{"n":1}', 'select id, n from t'],
  [
    'a group that is too large for its type',
    '1',
    '{"n":2000000000}',
    'select n * 2 as k, count(*) from t group by n * 2',
  ],
  ['a time without a date', '1', '{"n":1,"at":9000000000000000}', 'select id, at from t'],
  ['a value that is too deep', '1', `{"n":1,"s":${'['.repeat(100_000)}${']'.repeat(100_000)}}`, 'select id, s from t'],
])('goes on after %s', async (_name, key, value, select) => {
  await using server = await startKafka({ topics: [{ name: 't', partitions: 1 }] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await using script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
  await kafka.producer().send('t', { key, value })
  await kafka.producer().send('t', { key: '2', value: '{"n":2}' })
  const rows = await script.run(`
    create table t (id int primary key, n int, at timestamp, s string) with (kafka_topic = 't', format = 'json');
    create table results as ${select};
    select * from results`)
  expect(rows).toHaveLength(1)
  expect(script.problems).toHaveLength(1)
})
