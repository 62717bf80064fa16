/** No record may stop a persistent query that tolerates bad records and failed expressions. */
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
  ['an invalid time', '1', '{"n":1,"at":"2026-02-30"}', 'select id, at from t'],
  ['a value that is too deep', '1', `{"n":1,"s":${'['.repeat(100_000)}${']'.repeat(100_000)}}`, 'select id, s from t'],
])('continues after %s', async (_name, key, value, select) => {
  await using server = await startKafka({ topics: [{ name: 't', partitions: 1 }] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await using script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
  await script.run("set 'ottla.on.bad.record' = 'skip'; set 'ottla.on.failed.expression' = 'null'")
  await kafka.producer().send('t', { key, value })
  await kafka.producer().send('t', { key: '2', value: '{"n":2}' })
  const rows = await script.run(`
    create table t (id int primary key, n int, at timestamp, s string) with (kafka_topic = 't', format = 'json');
    create table results as ${select};
    select * from results`)
  expect(rows).toHaveLength(1)
  expect(script.problems.filter((problem) => problem.startsWith('skipped'))).toHaveLength(1)
})

it.each([
  ['protobuf', 'array[n, nullif(n, 1)]', [[2, 2]]],
  ['json_sr', '1e0 / (n - 1)', [1]],
  ['delimited', '1e0 / (n - 1)', [Number.POSITIVE_INFINITY, 1]],
  ['json', 'from_unixtime(n * 1000000000000000)', ['+033658-09-27T01:46:40.000Z', '+065347-06-24T03:33:20.000Z']],
])('writes %s with %s, or skips the row', async (format, expression, values) => {
  await using server = await startKafka({ registry: true })
  await using kafka = new Kafka({ brokers: server.brokers })
  await using script = new Script({ kafka, registry: new RegistryClient(server.registryUrl) })
  await script.run("set 'ottla.on.bad.record' = 'skip'")
  const rows = await script.run(`
    create stream s (n int) with (kafka_topic = 's', partitions = 1, value_format = '${format}');
    insert into s values (1); insert into s values (2);
    create stream results as select ${expression} as it from s;
    select * from results`)
  expect(rows.map((row) => row['IT'])).toEqual(values)
  expect(script.problems).toHaveLength(2 - values.length)
})
