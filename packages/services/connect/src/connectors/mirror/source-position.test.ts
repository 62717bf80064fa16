import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { createLossyTopic } from '@ottla/testing/test-support'
import { expect, it } from 'vitest'
import { startConnect, WAIT } from '../../connect.test-support.ts'
import { mirrorMakerStatus } from '../../mirror-maker/index.ts'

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

async function startTarget() {
  const { kafka, ask } = await startConnect({ 'exactly.once.source.support': 'enabled' })
  const copyFrom = ({ bootstrapServers }: RunningKafka) =>
    ask('PUT', '/connectors/m/config', {
      'connector.class': 'MirrorSourceConnector',
      'source.cluster.alias': 'A',
      'target.cluster.alias': 'B',
      'source.cluster.bootstrap.servers': bootstrapServers,
      'replication.factor': '1',
      'offset-syncs.topic.replication.factor': '1',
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
  return { ask, copyFrom, copiesUpTo }
}

async function backlogOf({ bootstrapServers }: RunningKafka): Promise<number> {
  const servers = { 'A.bootstrap.servers': bootstrapServers, 'B.bootstrap.servers': 'unused:9092' }
  const [status] = await mirrorMakerStatus({
    clusters: 'A,B',
    'A->B.enabled': 'true',
    'A->B.topics': 'orders',
    ...servers,
  })
  return status!.records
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
  const { ask, copyFrom, copiesUpTo } = await startTarget()
  await recreate(first, 'ab')
  await copyFrom(first)
  expect(await copiesUpTo('b')).toBe('ab')
  await expect.poll(() => backlogOf(first), WAIT).toBe(0)
  if (stops) await ask('DELETE', '/connectors/m')
  await recreate(moves ? second : first, letters)
  if (stops && !moves) expect(await backlogOf(first)).toBe(letters.length)
  if (stops) await copyFrom(moves ? second : first)
  expect(await copiesUpTo('z')).toBe(expected)
  await ask('DELETE', '/connectors/m')
})

it('continues at the truncation if the source has lost records while the task was stopped', {
  tags: 'long',
}, async () => {
  await using source = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: source.brokers, logger: 'error' })
  const topic = await createLossyTopic(source, kafka, 'orders')
  await kafka.admin().topics.create({ name: 'mm2-offset-syncs.B.internal', assignments: [[1]] })
  const send = (letters: string) =>
    kafka.producer().sendBatch(
      'orders',
      Array.from(letters, (value) => ({ value })),
    )
  const { ask, copyFrom, copiesUpTo } = await startTarget()
  await send('ab')
  await topic.loseWritesOf(async () => {
    await send('cd')
    await copyFrom(source)
    await copiesUpTo('d')
    await ask('DELETE', '/connectors/m')
  })
  await send('z')
  expect.soft(await backlogOf(source)).toBe(1)
  await copyFrom(source)
  expect(await copiesUpTo('z')).toBe('abcdz')
  await ask('DELETE', '/connectors/m')
})
