/** The console, `ottla produce` and the gateway write keys as Java does, and refuse tombstones that could miss. */

import { crc32 } from 'node:zlib'
import { Ottla } from '@ottla/cli/test-support'
import { Kafka, partitionOfKey } from '@ottla/client'
import { afterAll, describe, expect, it } from 'vitest'

const PARTITIONS = 6
const TWO_MESSAGES = 'syntax = "proto3"; message Other { int32 id = 1; } message Key { int32 id = 1; }'
const dev = new Ottla(['dev', '--json', '--memory', '--kafka-port', '0', '--http-port', '0'])
const addresses = await dev.json()
const kafka = new Kafka({ brokers: [addresses.kafka], logger: 'error' })
afterAll(async () => {
  await kafka.close()
  dev.child.kill('SIGINT')
  await dev.ended
})

async function post(url: string, body: object): Promise<string> {
  const headers = { 'content-type': 'application/json' }
  return await (await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })).text()
}

/** Returns the wire format prefix of the new version. */
async function register(subject: string, schemaType: string, schema: string): Promise<Buffer> {
  const response = await post(`${addresses.registry}/subjects/${subject}/versions`, { schemaType, schema })
  const prefix = Buffer.alloc(5)
  prefix.writeInt32BE((JSON.parse(response) as { id: number }).id, 1)
  return prefix
}

const avroKey = (name: string, ...fields: object[]): string =>
  JSON.stringify({ type: 'record', name, fields: [{ name: 'id', type: 'int' }, ...fields] })

/** Writes the keys 1 to 20 with the given partitioner. */
async function fill(topic: string, keyOf: (id: number) => Buffer, partitionOf = partitionOfKey): Promise<void> {
  await kafka.admin().topics.create({ name: topic, partitions: PARTITIONS })
  const keys = Array.from({ length: 20 }, (_, index) => keyOf(index + 1))
  const records = keys.map((key) => ({ key, value: 'a', partition: partitionOf(key, PARTITIONS) }))
  await kafka.producer().sendBatch(topic, records)
}

async function tombstoneIn(topic: string): Promise<{ key: Buffer | null; partition: number }> {
  for await (const { key, value, partition } of kafka.consumer({ topics: [topic], autoOffsetReset: 'earliest' })) {
    if (value === null) return { key, partition }
  }
  throw new Error('the consumer has stopped')
}

async function produce(topic: string, args: readonly string[], input: string): Promise<string> {
  const producing = new Ottla(['produce', topic, '-b', addresses.kafka, ...args])
  producing.child.stdin!.end(input)
  return (await producing.ended).err
}

/** Each writes a tombstone, unless it gets a value, and resolves to what the tool reports. */
const writers = {
  console: (topic: string, key: string, value?: string) =>
    post(`${addresses.http}/api/topics/${topic}/records`, { key, value }),
  cli: (topic: string, key: string, value = '') =>
    produce(topic, ['-k', key, '-Z', '--registry', addresses.registry], `${value}\n`),
}

describe.each(['console', 'cli'] as const)('a key from the %s', { timeout: 60_000 }, (tool) => {
  it('is encoded with the latest schema, and without whitespace', async () => {
    const topic = `${tool}-compact`
    const prefix = await register(`${topic}-key`, 'JSON', '{"type":"object"}')
    const keyOf = (id: number): Buffer => Buffer.concat([prefix, Buffer.from(`{"tenant":"a, b","id":${id}}`)])
    await fill(topic, keyOf)
    expect(await writers[tool](topic, '{"id":7,"tenant":"a, b"}')).toContain('another order')
    expect(await writers[tool](topic, '{ "tenant" :"a, b","id":  7}')).toMatch(/"records":1|sent 1 record/)
    expect(await tombstoneIn(topic)).toEqual({ key: keyOf(7), partition: partitionOfKey(keyOf(7), PARTITIONS) })
  })

  it("goes to the partition of Java's partitioner, although an earlier record has it elsewhere", async () => {
    const topic = `${tool}-moved`
    const partition = partitionOfKey(Buffer.from('user-17'), PARTITIONS)
    await fill(
      topic,
      (id) => Buffer.from(`user-${id}`),
      (key, count) => (partitionOfKey(key, count) + Number(String(key) === 'user-17')) % count,
    )
    const endOffset = async (): Promise<number> =>
      (await kafka.admin().offsets.list({ topic, partition }, 'end'))[0]!.offset
    const before = await endOffset()
    await writers[tool](topic, 'user-17', 'b')
    expect(await endOffset()).toBe(before + 1)
  })

  it('is refused for a tombstone if the oldest keys have another schema version', async () => {
    const topic = `${tool}-evolved`
    const first = await register(`${topic}-key`, 'AVRO', avroKey('Key'))
    await fill(topic, (id) => Buffer.from([...first, 2 * id]))
    const second = await register(`${topic}-key`, 'AVRO', avroKey('Key').replace('{', '{"owner":"shop",'))
    const later = Array.from({ length: 200 }, (_, index) => Buffer.from([...second, 2 * (21 + (index % 40))]))
    await kafka.producer().sendBatch(
      topic,
      later.map((key) => ({ key, value: 'a' })),
    )
    expect(await writers[tool](topic, '{"id":7}')).toMatch(/the key has schema \d+, but stored keys have schema \d+/)
  })

  it('is refused for a tombstone if the stored keys ignore the key subject', async () => {
    await register(`${tool}-text-key`, 'AVRO', '"string"')
    await fill(`${tool}-text`, (id) => Buffer.from(`user-${id}`))
    expect(await writers[tool](`${tool}-text`, 'user-7')).toContain('stored keys have no schema')
  })

  it.each([
    ['spaced', 'JSON', '{"type":"object"}', (id: number) => `{"id": ${id}}`],
    ['second', 'PROTOBUF', TWO_MESSAGES, (id: number) => String.fromCharCode(2, 2, 8, id)],
  ])('is refused for a tombstone among %s %s keys', async (name, type, schema, payloadOf) => {
    const topic = `${tool}-${name}`
    const prefix = await register(`${topic}-key`, type, schema)
    await fill(topic, (id) => Buffer.concat([prefix, Buffer.from(payloadOf(id))]))
    expect(await writers[tool](topic, '{"id":7}')).toContain('could miss its key')
  })

  it('is refused after partitions were added, even if all recent records follow the new count', async () => {
    const topic = `${tool}-grown`
    const records = (from: number, length: number) =>
      Array.from({ length }, (_, index) => ({ key: `user-${from + index}`, value: 'a' }))
    await kafka.admin().topics.create({ name: topic, partitions: 3 })
    await kafka.producer().sendBatch(topic, records(0, 90))
    await kafka.admin().topics.addPartitions(topic, PARTITIONS)
    const placed = records(90, 300).map((record) => ({
      ...record,
      partition: partitionOfKey(Buffer.from(record.key), PARTITIONS),
    }))
    await using later = new Kafka({ brokers: [addresses.kafka], logger: 'error' })
    await later.producer().sendBatch(topic, placed)
    expect(await writers[tool](topic, 'user-89')).toContain('partitions were added')
  })

  it('is refused as text for Protobuf keys without a registry', async () => {
    await fill(`${tool}-bare`, (id) => Buffer.from(`\n\x04c-${id + 10}`))
    expect(await writers[tool](`${tool}-bare`, 'c-11')).toContain('stored keys are binary')
  })

  it("is redriven to its key's partition, by its header or else by Java's partitioner", async () => {
    const [topic, deadLetters] = [`${tool}-origin`, `${tool}-origin.dlq`]
    const partitionOf = (key: Uint8Array, count: number): number => crc32(key) % count
    await fill(topic, (id) => Buffer.from(`user-${id}`), partitionOf)
    await kafka.admin().topics.create({ name: deadLetters, partitions: 1 })
    const origin = { 'kafka_dlt-original-topic': topic }
    await kafka.producer().sendBatch(deadLetters, [
      { key: 'user-700', value: 'again', headers: origin },
      {
        key: 'user-700',
        value: 'again',
        headers: { ...origin, 'kafka_dlt-original-partition': Buffer.of(0, 0, 0, 5) },
      },
    ])
    if (tool === 'console') await post(`${addresses.http}/api/topics/${deadLetters}/redrive`, { toOriginal: topic })
    else await new Ottla(['dlq', 'redrive', deadLetters, '--to-original', topic, '--yes', '-b', addresses.kafka]).ended
    const partitions: number[] = []
    for await (const { value, partition } of kafka.consumer({ topics: [topic], autoOffsetReset: 'earliest' })) {
      if (value?.toString() === 'again' && partitions.push(partition) === 2) break
    }
    expect(new Set(partitions)).toEqual(new Set([partitionOfKey(Buffer.from('user-700'), PARTITIONS), 5]))
  })

  it('is refused for a tombstone among the keys of another partitioner', async () => {
    const firstPartition = (): number => 0
    await fill(`${tool}-custom`, (id) => Buffer.from(`user-${id}`), firstPartition)
    expect(await writers[tool](`${tool}-custom`, 'user-700')).toContain("do not follow Java's partitioner")
  })
})

it('the console encodes a key for an empty topic, and refuses text for binary keys', { timeout: 60_000 }, async () => {
  await kafka.admin().topics.create({ name: 'empty', partitions: 1 })
  const prefix = await register('empty-key', 'JSON', '{"type":"object"}')
  await writers.console('empty', '{ "id": "a b" }')
  expect((await tombstoneIn('empty')).key).toEqual(Buffer.concat([prefix, Buffer.from('{"id":"a b"}')]))
  await fill('longs', (id) => Buffer.from([0, 0, 0, 0, 0, 0, 0, id]))
  expect(await writers.console('longs', '7')).toContain('stored keys are binary')
  expect(await post(`${addresses.http}/api/topics/longs/records`, { key: '7', plainKey: true })).toContain(
    '"records":1',
  )
})

it('the console encodes a value as the Protobuf message of its original, or the one that is named', async () => {
  const schema =
    'syntax = "proto3"; message A { int32 id = 1; } message B { int32 id = 2; } message C { int32 id = 3; }'
  const prefix = await register('messages-value', 'PROTOBUF', schema)
  const [b, c] = [Buffer.from([...prefix, 2, 2, 16, 7]), Buffer.from([...prefix, 2, 4, 24, 7])]
  await kafka.admin().topics.create({ name: 'messages', partitions: 1 })
  await kafka.producer().send('messages', { value: b })
  const body = { value: '{"id":7}', schemaId: prefix.readInt32BE(1) }
  expect(await post(`${addresses.http}/api/topics/messages/records`, body)).toContain('Specify the Protobuf message')
  expect(await produce('messages', ['-r', addresses.registry], '{"id":7}')).toContain('--message NAME')
  await post(`${addresses.http}/api/topics/messages/records`, { ...body, message: 'B' })
  await post(`${addresses.http}/api/topics/messages/records`, { ...body, example: c.toString('base64') })
  await post(`${addresses.http}/api/topics/messages/records`, { schemaId: body.schemaId, madeUp: true, message: 'C' })
  const values: Buffer[] = []
  for await (const { value } of kafka.consumer({ topics: ['messages'], autoOffsetReset: 'earliest' })) {
    if (values.push(value!) === 4) break
  }
  const generatedPrefix = values.pop()!.subarray(0, 7)
  expect([...values, generatedPrefix]).toEqual([b, b, c, c.subarray(0, 7)])
}, 60_000)

it("the gateway encodes a tombstone's key with the key schema, and refuses a key that does not fit", async () => {
  const prefix = await register('accounts-key', 'AVRO', avroKey('Account'))
  await kafka.admin().topics.create({ name: 'accounts', partitions: PARTITIONS })
  const remove = (key: unknown): Promise<string> =>
    post(`${addresses.gateway}/topics/accounts/records`, { records: [{ key, value: null }] })
  expect(await remove('7')).toContain('The key does not match schema')
  await remove({ id: 7 })
  const key = Buffer.from([...prefix, 14])
  expect(await tombstoneIn('accounts')).toEqual({ key, partition: partitionOfKey(key, PARTITIONS) })
}, 60_000)

it('`ottla produce --tombstone-of` copies the key bytes and the partition of a record', async () => {
  const keyOf = (id: number): Buffer => Buffer.from([0, 0, 0, 0, 99, id])
  await fill('copied', keyOf, () => 4)
  expect(await produce('copied', ['--tombstone-of', '4:20'], '')).toContain('copied has no record at 4:20')
  await produce('copied', ['--tombstone-of', '4:6'], '')
  expect(await tombstoneIn('copied')).toEqual({ key: keyOf(7), partition: 4 })
}, 60_000)

it('`ottla produce` refuses a text key if only the keys have a schema, and no registry is known', async () => {
  await fill('unknown', (id) => Buffer.from([0, 0, 0, 0, 99, id]))
  expect(await produce('unknown', ['-k', '{"id":7}'], 'b\n')).toContain('--registry URL')
}, 60_000)

it('`ottla produce` and the console notice values whose schema belongs to another subject', async () => {
  const prefix = await register('com.example.Event', 'AVRO', avroKey('Event'))
  await kafka.producer().send('events', { value: Buffer.from([...prefix, 2]) })
  const producing = new Ottla(['produce', 'events', '-b', addresses.kafka, '--registry', addresses.registry])
  producing.child.stdin!.end('{"id":7}\n')
  expect.soft((await producing.ended).err).toContain('under the subject events-key or events-value')
  expect(await (await fetch(`${addresses.http}/api/topics/events/schema`)).json()).toMatchObject({ isUnknown: true })
}, 60_000)
