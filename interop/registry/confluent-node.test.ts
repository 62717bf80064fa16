// Confluent's serializers for Node use the registry of `ottla dev`, and exchange values with the serdes of Ottla.

import { deepStrictEqual, rejects } from 'node:assert'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { Serde } from '@ottla/client'
import { avro, json, protobuf } from '@ottla/schema/serdes'
import { afterAll, test } from 'vitest'
import { cacheDir } from '../harness/cache.ts'
import { until } from '../harness/process.ts'
import { freshDev } from '../harness/targets/ottla.ts'

/** The package is not installed with the project, so its types are missing. */
type Make<T> = new (client: object, part: 'VALUE', settings: object) => T
type Kind = 'Avro' | 'Json' | 'Protobuf'
type Confluent = Record<`${Kind}Serializer`, Make<{ serialize(topic: string, value: object): Promise<Buffer> }>> &
  Record<`${Kind}Deserializer`, Make<{ deserialize(topic: string, bytes: Buffer): Promise<Order> }>> & {
    readonly SchemaRegistryClient: new (
      settings: object,
    ) => { register(subject: string, schema: object): Promise<number> }
  }

interface Order {
  readonly id: string
}

const confluent = createRequire(join(cacheDir, 'npm-schemas', 'index.js'))('@confluentinc/schemaregistry') as Confluent
const target = await freshDev()
const banner = await until('the banner', 60_000, () => /^\{.*\}$/m.exec(target.output())?.[0])
const { registry } = JSON.parse(banner) as { registry: string }
const client = new confluent.SchemaRegistryClient({ baseURLs: [registry] })

const ORDER: Order = { id: 'größer' }
const AVRO = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'string' }] } as const
const JSON_SCHEMA = { type: 'object', properties: { id: { type: 'string' } }, required: ['id'] }
const PROTO = 'syntax = "proto3"; package shop; message Order { string id = 1; }'

async function confluentReads(kind: Kind, serde: Serde<Order>): Promise<void> {
  const bytes = Buffer.from(await serde.serialize(ORDER, { topic: kind, part: 'value' }))
  const { id } = await new confluent[`${kind}Deserializer`](client, 'VALUE', { validate: true }).deserialize(
    kind,
    bytes,
  )
  deepStrictEqual({ id }, ORDER)
}

async function bothWays(kind: Kind, serde: Serde<Order>, schema: object): Promise<void> {
  const topic = `${kind}-of-confluent`
  await client.register(`${topic}-value`, { schemaType: kind.toUpperCase(), schema: JSON.stringify(schema) })
  const serializer = new confluent[`${kind}Serializer`](client, 'VALUE', { useLatestVersion: true, validate: true })
  deepStrictEqual(await serde.deserialize(await serializer.serialize(topic, ORDER), { topic, part: 'value' }), ORDER)
  await confluentReads(kind, serde)
}

async function refusal(): Promise<void> {
  await client.register('strict-value', { schema: JSON.stringify(AVRO) })
  const schema = JSON.stringify({ ...AVRO, fields: [{ name: 'total', type: 'long' }] })
  await rejects(client.register('strict-value', { schema }), { status: 409, message: /the field "total"/ })
}

afterAll(async () => {
  await target.kill()
})

test('Avro in both directions', () => bothWays('Avro', avro(AVRO, { registry }), AVRO))
test('JSON Schema in both directions', () => bothWays('Json', json<Order>(JSON_SCHEMA, { registry }), JSON_SCHEMA))
// Confluent's serializer for Protobuf needs generated code.
test('Confluent reads Protobuf', () => confluentReads('Protobuf', protobuf<Order>(PROTO, { registry })))
test('Confluent gets the reason for a refusal', refusal)
