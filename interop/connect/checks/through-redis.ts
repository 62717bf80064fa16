// Records go into hashes of Redis, and through a stream back into a topic.
import { deepStrictEqual } from 'node:assert'
import { until } from '../../harness/process.ts'
import { startRedis } from '../servers/redis.ts'
import { create, LIMIT_MS, PLAIN_JSON, type Stage, valuesOf } from '../stage.ts'

const COUNT = 100

export async function throughRedis({ kafka, worker }: Stage): Promise<void> {
  const redis = await startRedis()
  try {
    const shared = { 'redis.uri': redis.uri, ...PLAIN_JSON }
    const sink = { ...shared, 'connector.class': 'com.redis.kafka.connect.RedisSinkConnector', topics: 'people' }
    await create(worker, 'hashes', { ...sink, 'redis.command': 'HSET' })
    await create(worker, 'stream', { ...sink, 'redis.command': 'XADD', 'redis.key': 'from-${topic}' })
    await create(worker, 'back', {
      ...shared,
      'connector.class': 'com.redis.kafka.connect.RedisStreamSourceConnector',
      'redis.stream.name': 'from-people',
      topic: 'copy-of-${stream}',
    })
    const producer = kafka.producer()
    const people = Array.from({ length: COUNT }, (_, n) => ({ n, name: `Ann ${n}` }))
    const records = people.map((one) => ({ key: String(one.n), value: JSON.stringify(one) }))
    await producer.sendBatch('people', [...records, { key: '5', value: null }])
    await producer.close()
    const bodiesOf = (values: Iterable<string>): Set<string> =>
      new Set([...values].map((value) => JSON.stringify((JSON.parse(value) as { body: unknown }).body)))
    const copies = await valuesOf(kafka, 'copy-of-from-people', (values) => bodiesOf(values).size === COUNT)
    const wanted = people.map(({ n, name }) => JSON.stringify({ n: String(n), name }))
    deepStrictEqual([...bodiesOf(copies)].sort(), wanted.sort())
    const hashes = async (): Promise<true | undefined> => {
      const isGone = (await redis.ask('EXISTS', 'people:5')) === 0
      // All hashes but one, and the stream.
      return isGone && (await redis.ask('DBSIZE')) === COUNT ? true : undefined
    }
    await until('all hashes', LIMIT_MS, hashes, worker.output)
    deepStrictEqual(await redis.ask('HGETALL', 'people:7'), { n: '7', name: 'Ann 7' })
    const acknowledged = async (): Promise<true | undefined> => {
      const [pending] = (await redis.ask('XPENDING', 'from-people', 'kafka-consumer-group')) as [number]
      return pending === 0 ? true : undefined
    }
    await until('all entries are acknowledged', LIMIT_MS, acknowledged, worker.output)
  } finally {
    for (const name of ['hashes', 'stream', 'back']) await worker.ask('DELETE', `/connectors/${name}`)
    await redis.stop()
  }
}
