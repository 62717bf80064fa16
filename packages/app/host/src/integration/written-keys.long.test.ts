/** Keys from the console, `ottla produce` and the gateway must equal those of the topic's own producer. */

import { execFileSync } from 'node:child_process'
import { crc32 } from 'node:zlib'
import { Ottla } from '@ottla/cli/test-support'
import { Kafka, partitionOfKey } from '@ottla/client'
import { afterAll, describe, expect, it } from 'vitest'

const PARTITIONS = 6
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

function dumpsInPython(values: readonly object[]): string[] {
  const program = 'import json, sys; print(json.dumps([json.dumps(value) for value in json.load(sys.stdin.buffer)]))'
  const output = execFileSync('python3', ['-c', program], { input: JSON.stringify(values), encoding: 'utf8' })
  return JSON.parse(output) as string[]
}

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

/** Each resolves to what the tool reports. */
const writers = {
  console: (topic: string, key: string) => post(`${addresses.http}/api/topics/${topic}/records`, { key }),
  async cli(topic: string, key: string, registry = ['--registry', addresses.registry]): Promise<string> {
    const producing = new Ottla(['produce', topic, '-b', addresses.kafka, '-k', key, '-Z', ...registry])
    producing.child.stdin!.end('\n')
    return (await producing.ended).err
  },
}

describe.each(['console', 'cli'] as const)('a key from the %s', { timeout: 60_000 }, (tool) => {
  async function expectKey(topic: string, text: string, key: Buffer, partitionOf = partitionOfKey): Promise<void> {
    expect(await writers[tool](topic, text)).toMatch(/"records":1|sent 1 record/)
    expect(await tombstoneIn(topic)).toEqual({ key, partition: partitionOf(key, PARTITIONS) })
  }

  it('keeps the schema version of the stored keys', async () => {
    const prefix = await register(`${tool}-avro-key`, 'AVRO', avroKey('Key'))
    const keyOf = (id: number): Buffer => Buffer.from([...prefix, 2 * id])
    await fill(`${tool}-avro`, keyOf)
    await register(`${tool}-avro-key`, 'AVRO', avroKey('Key', { name: 'region', type: 'string', default: '' }))
    await expectKey(`${tool}-avro`, '{"id":7}', keyOf(7))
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
    expect(await writers[tool](topic, '{"id":7}')).toContain('another schema version')
  })

  it('is refused for a tombstone if the stored keys ignore the key subject', async () => {
    await register(`${tool}-text-key`, 'AVRO', '"string"')
    await fill(`${tool}-text`, (id) => Buffer.from(`user-${id}`))
    expect(await writers[tool](`${tool}-text`, 'user-7')).toContain('another schema version or none')
  })

  it.each([
    ['compact', (id: number) => `{"tenant":"a, b","id":${id}}`],
    ['spaced', (id: number) => `{"tenant": "a, b", "id": ${id}}`],
  ])('has the field order and spacing of %s JSON keys', async (name, textOf) => {
    const topic = `${tool}-${name}`
    const prefix = await register(`${topic}-key`, 'JSON', '{"type":"object"}')
    const keyOf = (id: number): Buffer => Buffer.concat([prefix, Buffer.from(textOf(id))])
    await fill(topic, keyOf)
    expect(await writers[tool](topic, '{"id":7,"tenant":"a, b"}')).toContain('same order')
    await expectKey(topic, '{ "tenant" :"a, b","id":  7}', keyOf(7))
  })

  it.each([
    ['Python', dumpsInPython],
    ['JavaScript', (values: readonly object[]) => values.map((value) => JSON.stringify(value))],
  ])('spells characters outside ASCII as a %s producer does', async (name, serialize) => {
    const topic = `${tool}-${name}`
    const prefix = await register(`${topic}-key`, 'JSON', '{"type":"object"}')
    const typed = { name: 'José 😀 \u007f\u2028\t"/' }
    const stored = Array.from({ length: 20 }, (_, index) => ({ name: `Jos${index}` }))
    const keys = serialize([typed, ...stored]).map((text) => Buffer.concat([prefix, Buffer.from(text)]))
    await fill(topic, (id) => keys[id]!)
    await expectKey(topic, JSON.stringify(typed), keys[0]!)
  })

  it('finds a schema whose subject is not named after the topic', async () => {
    const prefix = await register('shop.CustomerKey', 'AVRO', avroKey('CustomerKey'))
    const keyOf = (id: number): Buffer => Buffer.from([...prefix, 2 * id])
    await fill(`${tool}-named`, keyOf)
    await expectKey(`${tool}-named`, '{"id":7}', keyOf(7))
  })

  it('uses the Protobuf message of the stored keys', async () => {
    const schema = 'syntax = "proto3"; message Other { string name = 1; } message Key { int32 id = 1; }'
    const prefix = await register(`${tool}-proto-key`, 'PROTOBUF', schema)
    const keyOf = (id: number): Buffer => Buffer.from([...prefix, 2, 2, 8, id])
    await fill(`${tool}-proto`, keyOf)
    await expectKey(`${tool}-proto`, '{"id":7}', keyOf(7))
  })

  it("reaches the partition that librdkafka's partitioner chose", async () => {
    const partitionOf = (key: Uint8Array, count: number): number => crc32(key) % count
    await fill(`${tool}-crc`, (id) => Buffer.from(`user-${id}`), partitionOf)
    const key = Buffer.from('user-700')
    expect(partitionOf(key, PARTITIONS)).not.toBe(partitionOfKey(key, PARTITIONS))
    await expectKey(`${tool}-crc`, 'user-700', key, partitionOf)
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
    expect(await writers[tool](`${tool}-bare`, 'c-11')).toContain('are binary, not text')
  })

  it("is redriven to its key's partition, by its header or else by the topic's partitioner", async () => {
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
    expect(new Set(partitions)).toEqual(new Set([partitionOf(Buffer.from('user-700'), PARTITIONS), 5]))
  })

  it('is refused if no known partitioner explains the topic', async () => {
    const firstPartition = (): number => 0
    await fill(`${tool}-custom`, (id) => Buffer.from(`user-${id}`), firstPartition)
    expect(await writers[tool](`${tool}-custom`, 'user-700')).toContain('follow no known partitioner')
  })
})

it('the console encodes a key for an empty topic, and refuses text for binary keys', { timeout: 60_000 }, async () => {
  await kafka.admin().topics.create({ name: 'empty', partitions: 1 })
  const prefix = await register('empty-key', 'JSON', '{"type":"object"}')
  await writers.console('empty', '{ "id": "a b" }')
  expect((await tombstoneIn('empty')).key).toEqual(Buffer.concat([prefix, Buffer.from('{"id":"a b"}')]))
  await fill('longs', (id) => Buffer.from([0, 0, 0, 0, 0, 0, 0, id]))
  expect(await writers.console('longs', '7')).toContain('are binary, not text')
  expect(await post(`${addresses.http}/api/topics/longs/records`, { key: '7', plainKey: true })).toContain(
    '"records":1',
  )
})

it("the console encodes a value as the Protobuf message of its original, or of the topic's newest value", async () => {
  const schema =
    'syntax = "proto3"; message A { int32 id = 1; } message B { int32 id = 2; } message C { int32 id = 3; }'
  const prefix = await register('messages-value', 'PROTOBUF', schema)
  const [b, c] = [Buffer.from([...prefix, 2, 2, 16, 7]), Buffer.from([...prefix, 2, 4, 24, 7])]
  await kafka.admin().topics.create({ name: 'messages', partitions: 1 })
  await kafka.producer().send('messages', { value: b })
  const body = { value: '{"id":7}', schemaId: prefix.readInt32BE(1) }
  await post(`${addresses.http}/api/topics/messages/records`, body)
  await post(`${addresses.http}/api/topics/messages/records`, { ...body, example: c.toString('base64') })
  await post(`${addresses.http}/api/topics/messages/records`, { schemaId: body.schemaId, madeUp: true })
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

it('`ottla produce` refuses a text key if only the keys have a schema, and no registry is known', async () => {
  await fill('unknown', (id) => Buffer.from([0, 0, 0, 0, 99, id]))
  expect(await writers.cli('unknown', '{"id":7}', [])).toContain('appear to have a schema')
}, 60_000)

it('`ottla produce` and the console notice values whose schema belongs to another subject', async () => {
  const prefix = await register('com.example.Event', 'AVRO', avroKey('Event'))
  await kafka.producer().send('events', { value: Buffer.from([...prefix, 2]) })
  const producing = new Ottla(['produce', 'events', '-b', addresses.kafka, '--registry', addresses.registry])
  producing.child.stdin!.end('{"id":7}\n')
  expect.soft((await producing.ended).err).toContain('the registry has no subject events-value')
  expect(await (await fetch(`${addresses.http}/api/topics/events/schema`)).json()).toMatchObject({ isUnknown: true })
}, 60_000)
