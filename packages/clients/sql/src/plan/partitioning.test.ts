import { Kafka, partitionOfKey } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { expect, it } from 'vitest'
import { RunningQuery } from '../run/persistent-query.ts'
import { startScript } from '../script.test-support.ts'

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

it('explains how to continue after partitions were added to a source', async () => {
  const { brokers, kafka, script } = await startScript({ clicks: 2 })
  await script.run(`create stream clicks (id string key, page int) with (kafka_topic = 'clicks', value_format = 'json');
    create table counts as select id, count(*) as n from clicks group by id`)
  await script.close()
  await kafka.admin().topics.addPartitions('clicks', 4)
  const [query] = script.catalog.queries.values()
  const registry = new RegistryClient('http://127.0.0.1:1')
  await using newClient = new Kafka({ brokers })
  const restarted = await RunningQuery.open(query!, { kafka: newClient, registry, onProblem: () => {} })
  await expect(restarted.run()).rejects.toThrow(`terminate ${query!.id}`)
})
