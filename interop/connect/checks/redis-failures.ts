// The Redis connectors with a full server, missing permissions, nulls, binary values and a recreated stream.
import { expect, onTestFinished } from 'vitest'
import { type RedisServer, startRedis } from '../servers/redis.ts'
import { create, LIMIT_MS, PLAIN_JSON, type Stage, untilShown, valuesOf, whileStopped } from '../stage.ts'

async function redisFor({ worker }: Stage, connectors: readonly string[]): Promise<RedisServer> {
  const redis = await startRedis()
  onTestFinished(async () => {
    for (const name of connectors) await worker.ask('DELETE', `/connectors/${name}`)
    await redis.stop()
  })
  return redis
}

export async function redisSinkFailures(stage: Stage): Promise<void> {
  const { kafka, worker } = stage
  const { uri, ask } = await redisFor(stage, ['full', 'nulls'])
  const sink = { 'connector.class': 'RedisSink', 'redis.uri': uri, 'errors.tolerance': 'all', ...PLAIN_JSON }
  await using producer = kafka.producer()
  await ask('CONFIG', 'SET', 'maxmemory', '3mb')
  await producer.sendBatch(
    'full',
    Array.from({ length: 400 }, () => ({ value: `{"v":"${'x'.repeat(10_000)}"}` })),
  )
  await create(worker, 'full', { ...sink, topics: 'full' })
  await untilShown(worker, 'full/status', 'OOM')
  await ask('CONFIG', 'SET', 'maxmemory', '0')
  await untilShown(worker, 'full/offsets', '"kafka_offset":400')
  expect(await ask('XLEN', 'full')).toBe(400)

  await ask('SET', 'nulls:text', 'not a hash')
  await producer.sendBatch('nulls', [
    { key: 'ada', value: '{"name":"Ada","phone":"1","mail":"a"}' },
    { key: 'text', value: '{"name":"dropped"}' },
    { key: 'ada', value: '{"name":"Ada","phone":null}' },
    { key: 'ada', value: '{"mail":null}' },
  ])
  await create(worker, 'nulls', { ...sink, topics: 'nulls', 'redis.command': 'HSET' })
  await untilShown(worker, 'nulls/offsets', '"kafka_offset":4')
  expect(await ask('HGETALL', 'nulls:ada')).toEqual({ name: 'Ada' })
  await ask('ACL', 'SETUSER', 'default', '-hset')
  await producer.send('nulls', { key: 'ben', value: '{"name":"Ben"}' })
  await untilShown(worker, 'nulls/status', 'NOPERM')
}

export async function redisSourceFailures(stage: Stage): Promise<void> {
  const { kafka, worker } = stage
  const { uri, ask } = await redisFor(stage, ['events'])
  const add = (id: string, value: string) => ask('XADD', 'events', id, 'v', value)
  const expectRecords = async (count: number, lastId: string): Promise<void> => {
    await untilShown(worker, 'events/offsets', `"${lastId}"`)
    await expect.poll(() => ask('XPENDING', 'events', 'g', '-', '+', '9'), { timeout: LIMIT_MS }).toEqual([])
    expect(await kafka.admin().offsets.list('events', 'end')).toMatchObject([{ offset: count }])
  }
  await add('100-0', 'first stream')
  const source = { 'connector.class': 'RedisStreamSource', 'redis.uri': uri, 'redis.stream.consumer.group': 'g' }
  await create(worker, 'events', { ...source, 'redis.stream.name': 'events', ...PLAIN_JSON })
  await expectRecords(1, '100-0')

  // A task that crashed had already read the entries of the new stream.
  await whileStopped(worker, 'events', async () => {
    await expect.poll(() => ask('CLIENT', 'KILL', 'TYPE', 'normal'), { timeout: LIMIT_MS }).toBe(0)
    await ask('DEL', 'events')
    for (const id of ['1-0', '100-0', '200-0']) await add(id, 'second stream')
    await ask('XGROUP', 'CREATE', 'events', 'g', '0')
    await ask('XREADGROUP', 'GROUP', 'g', 'consumer-0', 'STREAMS', 'events', '>')
  })
  await expectRecords(4, '200-0')

  await ask('DEL', 'events')
  await add('2-0', 'third stream')
  await expectRecords(5, '2-0')

  // As after a restore, the stored offset is older than the acknowledged entries.
  const [, earlier] = await worker.ask('GET', '/connectors/events/offsets')
  await add('3-0', 'read twice')
  await expectRecords(6, '3-0')
  await whileStopped(worker, 'events', () => worker.ask('PATCH', '/connectors/events/offsets', earlier))
  await expectRecords(7, '3-0')

  // A stored entry is still pending, as after a crash before its acknowledgement, and is then trimmed.
  await whileStopped(worker, 'events', async () => {
    await expect.poll(() => ask('CLIENT', 'KILL', 'TYPE', 'normal'), { timeout: LIMIT_MS }).toBe(0)
    await ask('XCLAIM', 'events', 'g', 'consumer-0', '0', '3-0', 'FORCE')
    await ask('XTRIM', 'events', 'MAXLEN', '0')
    expect(await ask('XPENDING', 'events', 'g', '-', '+', '9')).toHaveLength(1)
    await add('3-1', 'after the trim')
  })
  await expectRecords(8, '3-1')

  await ask('EVAL', "return redis.call('XADD', 'events', '4-0', 'v', string.char(255, 128))", '0')
  await untilShown(worker, 'events/status', 'ottla.stream.value.type=bytes')
  await worker.ask('PATCH', '/connectors/events/config', { 'ottla.stream.value.type': 'bytes' })
  const binary = '{"id":"4-0","stream":"events","body":{"v":"/4A="}}'
  expect(await valuesOf(kafka, 'events', (values) => values.has(binary))).toContain(binary)
}
