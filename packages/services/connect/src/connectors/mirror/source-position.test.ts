import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { startConnect, WAIT } from '../../connect.test-support.ts'

const BYTES = 'org.apache.kafka.connect.converters.ByteArrayConverter'
const timestamp = Date.now()

/** Replaces the topic with one that has a record for each letter. */
async function recreate({ brokers }: RunningKafka, letters: string): Promise<void> {
  await using kafka = new Kafka({ brokers })
  await kafka.admin().topics.delete('orders')
  await kafka.admin().topics.create({ name: 'orders', partitions: 1 })
  await kafka.producer().sendBatch(
    'orders',
    Array.from(letters, (value) => ({ value, timestamp })),
  )
}

it.each([
  ['is recreated while the task runs', { stops: false, moves: false }, 'wxyz', 'abwxyz'],
  ['is recreated while the task is stopped', { stops: true, moves: false }, 'wxyz', 'abwxyz'],
  ['moves to a cluster with the same history', { stops: true, moves: true }, 'abyz', 'abyz'],
  ['moves to a cluster with a diverged history', { stops: true, moves: true }, 'axyz', 'abaxyz'],
])('skips no record if the source topic %s', async (_, { stops, moves }, letters, expected) => {
  const options = { topics: ['orders'], config: { 'auto.create.topics.enable': 'false' } }
  await using first = await startKafka(options)
  await using second = await startKafka(options)
  const { kafka, ask } = await startConnect({ 'exactly.once.source.support': 'enabled' })
  const copyFrom = ({ bootstrapServers }: RunningKafka) =>
    ask('PUT', '/connectors/m/config', {
      'connector.class': 'MirrorSourceConnector',
      'source.cluster.alias': 'A',
      'target.cluster.alias': 'B',
      'source.cluster.bootstrap.servers': bootstrapServers,
      'replication.factor': '1',
      'emit.offset-syncs.enabled': 'false',
      'key.converter': BYTES,
      'value.converter': BYTES,
    })
  const copiesUpTo = async (last: string): Promise<string> => {
    const signal = AbortSignal.timeout(WAIT.timeout)
    await using consumer = kafka.consumer({
      topics: ['A.orders'],
      autoOffsetReset: 'earliest',
      isolationLevel: 'read_committed',
      signal,
    })
    let copies = ''
    for await (const { value } of consumer) {
      copies += String(value)
      if (copies.endsWith(last)) break
    }
    return copies
  }
  await recreate(first, 'ab')
  await copyFrom(first)
  expect(await copiesUpTo('b')).toBe('ab')
  if (stops) await ask('DELETE', '/connectors/m')
  await recreate(moves ? second : first, letters)
  if (stops) await copyFrom(moves ? second : first)
  expect(await copiesUpTo('z')).toBe(expected)
  await ask('DELETE', '/connectors/m')
})
