/** A condition finds the same records as SQL's `where`, although the list shows them as they were written. */
import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { serveConsole } from '../console.test-support.ts'
import type { FoundRecords } from '../record-types.ts'

const at = { name: 'at', type: { type: 'long', logicalType: 'timestamp-micros' } }
const secret = { name: 'secret', type: 'int', 'confluent:tags': ['PII'] }
const avroOf = (...fields: object[]): string => JSON.stringify({ type: 'record', name: 'Order', fields })
const protobufOf = (field: string): string =>
  `syntax = "proto3"; import "google/protobuf/timestamp.proto";
  message Order { int32 ${field} = 1; google.protobuf.Timestamp at = 2; }`

/** Writes one record with the first schema, registers the others, and returns a function that counts matches. */
async function searchAfter(
  server: Awaited<ReturnType<typeof startKafka>>,
  type: string,
  schemas: string[],
  data: number[],
  headers: Record<string, string> = {},
) {
  await using kafka = new Kafka({ brokers: server.brokers })
  const registry = new RegistryClient(server.registryUrl!)
  const ids = []
  for (const schema of schemas) ids.push((await registry.register('orders-value', type, schema, true)).id)
  await kafka.producer().send('orders', { value: Buffer.of(0, 0, 0, 0, ids[0]!, ...data), headers })
  const url = await serveConsole(server.bootstrapServers, server.registryUrl)
  return async (filter: string): Promise<number> => {
    const text = await (await fetch(`${url}/api/topics/orders/records?filter=${encodeURIComponent(filter)}`)).text()
    const lines = text.trimEnd().split('\n')
    return lines.flatMap((line) => (JSON.parse(line) as FoundRecords).records).length
  }
}

it.each([[[]], [[secret]]])(
  'follows the times, aliases and defaults of Avro, with the tagged fields %j',
  async (tagged) => {
    await using server = await startKafka({ registry: true, topics: ['orders'] })
    const renamed = { name: 'quantity', type: 'int', aliases: ['qty'] }
    const added = { name: 'currency', type: 'string', default: 'EUR' }
    const schemas = [avroOf({ name: 'qty', type: 'int' }, at, ...tagged), avroOf(renamed, at, ...tagged, added)]
    // The quantity 2, the time 2 ** 48 µs in 1978, and the secret 3.
    const count = await searchAfter(server, 'AVRO', schemas, [
      4,
      ...Array<number>(7).fill(128),
      1,
      ...tagged.map(() => 6),
    ])
    const matching = ['quantity = 2', 'qty = 2', "currency = 'EUR'", "at > '1978-01-01'", `at = ${2 ** 48}`]
    for (const filter of matching) expect(await count(filter), filter).toBe(1)
    const others = ['quantity = 3', "at > '1979-01-01'", 'at > now() - 5 minutes', "secret = 3 and at > '1978-01-01'"]
    for (const filter of others) expect(await count(filter), filter).toBe(0)
  },
)

it('follows the times and field numbers of Protobuf', async () => {
  await using server = await startKafka({ registry: true, topics: ['orders'] })
  const count = await searchAfter(server, 'PROTOBUF', ['qty', 'quantity'].map(protobufOf), [0, 8, 2, 18, 2, 8, 100])
  for (const filter of ['quantity = 2', "at < '1970-01-02'", "at.seconds = 100 and _time > '2020-01-01'"]) {
    expect(await count(filter), filter).toBe(1)
  }
})

it('sees no rename in a captured row, whose generated schema numbers its fields by position', async () => {
  await using server = await startKafka({ registry: true, topics: ['orders'] })
  const headers = { 'ottla.capture.time': '1' }
  const count = await searchAfter(server, 'PROTOBUF', ['dropped', 'added'].map(protobufOf), [0, 8, 2], headers)
  expect([await count('dropped = 2'), await count('added = 2')]).toEqual([1, 0])
})
