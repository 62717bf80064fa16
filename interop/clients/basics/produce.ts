// The client writes, and kcat reads.
import { expectPartial, refused } from '../admin/stage.ts'
import { kcat, read, type Server, type ServerCheck } from './server.ts'

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const

async function unchanged(server: Server): Promise<void> {
  await server.kafka.admin().topics.create({ name: 'unchanged', partitions: 1, configs: { 'retention.ms': '-1' } })
  const producer = server.kafka.producer()
  for (const [i, compression] of CODECS.entries()) {
    const records = [
      { key: 'alice', value: `ä ${compression}`, headers: { a: '1', b: null }, timestamp: 1_000_000 + i },
      { value: null, key: 'gone', timestamp: 1_000_000 + i },
    ]
    const placed = await producer.sendBatch('unchanged', records, { compression })
    expectPartial(
      placed.map(({ offset }) => offset),
      [2 * i, 2 * i + 1],
    )
  }
  await producer.close()
  const seen = (await read(server, 'unchanged', 0, '-J')).map((line) => JSON.parse(line) as unknown)
  const expected = CODECS.flatMap((compression, i) => [
    { offset: 2 * i, ts: 1_000_000 + i, key: 'alice', payload: `ä ${compression}`, headers: ['a', '1', 'b', null] },
    { offset: 2 * i + 1, ts: 1_000_000 + i, key: 'gone', payload: null },
  ])
  expectPartial(seen, expected)
}

/** Java's producer and librdkafka with this partitioner use the same hash. */
async function samePartitions(server: Server): Promise<void> {
  await server.kafka.admin().topics.create(['by-kcat', 'by-ottla'].map((name) => ({ name, partitions: 7 })))
  const keys = Array.from({ length: 100 }, (_, i) => `key ${i}`)
  const lines = keys.map((key) => `${key}:${key}\n`).join('')
  await kcat(server, ['-P', '-t', 'by-kcat', '-K:', '-X', 'topic.partitioner=murmur2_random'], lines)
  const producer = server.kafka.producer()
  await Promise.all(keys.map((key) => producer.send('by-ottla', { key, value: key })))
  await producer.close()
  const placed = async (topic: string): Promise<string[]> => {
    const text = await kcat(server, ['-C', '-t', topic, '-o', 'beginning', '-e', '-q', '-f', '%s in %p\\n'])
    return text.split('\n').sort()
  }
  expectPartial(await placed('by-ottla'), await placed('by-kcat'))
}

async function inOrder(server: Server): Promise<void> {
  await server.kafka.admin().topics.create({ name: 'ordered', partitions: 1 })
  const producer = server.kafka.producer({ batchBytes: 2000 })
  const values = Array.from({ length: 5000 }, (_, i) => `${i}`)
  await Promise.all(values.map((value) => producer.send('ordered', { value })))
  await producer.close()
  expectPartial(await read(server, 'ordered', 0), values)
}

async function errors(server: Server): Promise<void> {
  // This delivery timeout expires before `missingTopicTimeoutMs`, while the topic could still appear.
  await using withShortTimeout = server.kafka.producer({ allowAutoTopicCreation: false, deliveryTimeoutMs: 2000 })
  await refused(withShortTimeout.send('nowhere', { value: 'x' }), 'REQUEST_TIMED_OUT')
  const producer = server.kafka.producer({ allowAutoTopicCreation: false })
  await refused(producer.send('nowhere', { value: 'x' }), 'UNKNOWN_TOPIC_OR_PARTITION')
  await server.kafka.admin().topics.create({ name: 'small', partitions: 1, configs: { 'max.message.bytes': '1000' } })
  await refused(producer.send('small', { value: 'x'.repeat(2000) }), 'MESSAGE_TOO_LARGE')
  await producer.send('small', { value: 'fits' })
  await producer.close()
  expectPartial(await read(server, 'small', 0), ['fits'])
}

async function transactions(server: Server): Promise<void> {
  await server.kafka.admin().topics.create({ name: 'paid', partitions: 1 })
  const producer = server.kafka.producer({ transactionalId: 'payments' })
  await producer.transact((tx) => tx.send('paid', { value: 'a' }))
  const dropped = await producer.beginTransaction()
  await dropped.send('paid', { value: 'no' })
  await dropped.abort()
  await producer.transact((tx) => tx.send('paid', { value: 'b' }))
  await producer.close()
  expectPartial(await read(server, 'paid', 0, '-X', 'isolation.level=read_committed'), ['a', 'b'])
}

export const producerChecks: readonly ServerCheck[] = [
  { name: 'records of every codec arrive unchanged', run: unchanged },
  { name: 'keys go to the same partitions as with other clients', run: samePartitions },
  { name: 'concurrent sends stay in order', run: inOrder },
  { name: 'a missing topic and a large record are errors', run: errors },
  { name: 'transactions', run: transactions },
]
