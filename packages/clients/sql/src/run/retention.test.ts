import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { describeTopicConfigs } from '../catalog/topic-inspector.ts'
import { recordsOf, Script, startScript } from '../script.test-support.ts'

const QUAKES = `create stream quakes (place string, ts bigint) with (kafka_topic = 'quakes', format = 'json', timestamp = 'ts');
  insert into quakes values ('Alaska', 1517000000000);
  insert into quakes values ('Chile', 1518000000000);`
const SHORT_LIVED = 'create stream lost with (retention_ms = 60000) as select * from quakes'
const HOUR = { 'retention.ms': '3600000' }
const COMPACTED = { 'cleanup.policy': 'compact', ...HOUR }

it.each([
  [HOUR, 'stream copy as select * from events', 'delete 3600000'],
  [{ 'retention.ms': '-1' }, 'stream copy as select * from events where n > 0', 'delete -1'],
  [HOUR, 'stream copy with (retention_ms = 7200000) as select * from events', 'delete 7200000'],
  [HOUR, "stream copy with (timestamp = 'ts') as select n::bigint as ts from events", 'delete -1'],
  [
    HOUR,
    `stream s (n int) with (kafka_topic = 'events', format = 'json');
    create table "copy" as select n, count(*) from s window tumbling (1 day) group by n`,
    'compact,delete -1',
  ],
  [COMPACTED, 'stream copy as select n from events', 'compact -1'],
  [COMPACTED, 'stream copy as select n from events where n > 0', 'delete -1'],
  [COMPACTED, 'stream copy as select n from events partition by n', 'delete -1'],
])('derives a topic from %j with: create %s', async (configs, statement, expected) => {
  await using server = await startKafka()
  await using kafka = new Kafka({ brokers: server.brokers })
  await using script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
  await kafka.admin().topics.create({ name: 'events', partitions: 1, configs })
  // The source still has this record, although it may have expired.
  await kafka.producer().send('events', { key: 'a', value: '{"n":1}', timestamp: 1517000000000 })
  await script.run(`create ${statement}`)
  const derived = await describeTopicConfigs('copy', { kafka })
  expect(`${derived['cleanup.policy']} ${derived['retention.ms']}`).toBe(expected)
})

it('stops at a result that retention would delete at once', async () => {
  const { kafka, script } = await startScript({ quakes: 2 })
  await expect(script.run(QUAKES + SHORT_LIVED)).rejects.toThrow(/2018.* retention.ms of LOST.*ottla.on.expired.result/)
  expect(await recordsOf(kafka, 'LOST')).toEqual([])
})

it('writes such results on request, and warns once', async () => {
  const { script } = await startScript({ quakes: 2 })
  await script.run(`${QUAKES}
    create table compacted with (retention_ms = 60000) as select place, count(*) from quakes group by place;
    set 'ottla.on.expired.result' = 'write'; ${SHORT_LIVED}`)
  expect(script.problems).toEqual([expect.stringMatching(/2018.* retention.ms of LOST/)])
})

it('retains the tombstones of a table for readers that have been stopped for weeks', async () => {
  const { kafka, script } = await startScript({})
  await script.run(
    "create table shops (id int primary key, name string) with (kafka_topic = 'shops', format = 'json', partitions = 1)",
  )
  const [config] = await kafka
    .admin()
    .configs.describe({ type: 'topic', name: 'shops' }, { keys: ['delete.retention.ms'] })
  expect(Number(config!.entries[0]!.value) / 86_400_000).toBe(30)
})
