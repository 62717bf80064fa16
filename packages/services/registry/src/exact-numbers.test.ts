import { json as plainJson, type Serde } from '@ottla/client'
import { avro, Decimal, json, protobuf } from '@ottla/schema/serdes'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, expectTypeOf, it } from 'vitest'

const cluster = await startKafka({ registry: true })
afterAll(() => cluster.stop())

const plain = { registry: cluster.registryUrl }
const exact = { ...plain, exactNumbers: true } as const
const ID = 9007199254740993n
const NUMBERS = [ID, Decimal.of('0.10000000000000001'), 1]
let topics = 0

async function exchange<T>(writer: Serde<unknown>, reader: Serde<T>, value: unknown): Promise<T> {
  const context = { topic: `t${topics++}`, part: 'value' } as const
  return await reader.deserialize(Buffer.from(await writer.serialize(value, context)), context)
}

const rounding = { ...plain, exactNumbers: false } as const

it.each([
  ['without a schema', plainJson<number[]>()],
  ['with a schema', json<number[]>({ type: 'array' }, plain)],
] as const)('by default, JSON %s refuses a number that it would change', async (name, serde) => {
  const writer = name === 'with a schema' ? json<number[]>({ type: 'array' }, exact) : plainJson({ exactNumbers: true })
  for (const number of [ID, 1541815603606036480n, Decimal.of('12345678901234567.89')]) {
    await expect(exchange(writer as never, serde, [number])).rejects.toThrow('exactNumbers: true')
  }
  // Other languages print doubles with 17 digits.
  const doubles = [Decimal.of('0.10000000000000001'), 1.7987616e18, String(ID)]
  expect(await exchange(writer as never, serde, doubles)).toEqual([0.1, 1.7987616e18, String(ID)])
})

it.each([
  ['without a schema', plainJson<number[]>({ exactNumbers: false }), plainJson<number[]>({ exactNumbers: true })],
  ['with a schema', json<number[]>({ type: 'array' }, rounding), json<number[]>({ type: 'array' }, exact)],
] as const)('JSON %s rounds numbers or keeps their digits on request', async (_name, plainSerde, exactSerde) => {
  const rounded = await exchange(exactSerde, plainSerde, NUMBERS)
  expectTypeOf(rounded).toEqualTypeOf<number[]>()
  expect(rounded).toStrictEqual([2 ** 53, 0.1, 1])
  const kept = await exchange(exactSerde, exactSerde, NUMBERS)
  expectTypeOf(kept).toEqualTypeOf<(number | bigint | Decimal)[]>()
  expect(kept).toStrictEqual(NUMBERS)
  const store = { topic: 'store', part: 'value', isInternal: true } as const
  await expect(async () => await plainSerde.serialize([ID as never], store)).rejects.toThrow('would be read back')
})

const AVRO = { type: 'record', name: 'A', fields: [{ name: 'ids', type: { type: 'array', items: 'long' } }] } as const
const PROTO = 'syntax = "proto3"; message A { repeated int64 ids = 1; }'

it.each([
  ['Avro', avro(AVRO, plain), avro(AVRO, exact)],
  ['Protobuf', protobuf<{ ids: number[] }>(PROTO, plain), protobuf<{ ids: number[] }>(PROTO, exact)],
] as const)('%s returns a bigint only where its type allows one', async (_name, plainSerde, exactSerde) => {
  const small = await exchange(exactSerde, plainSerde, { ids: [2 ** 53 - 1] })
  expectTypeOf(small.ids).toEqualTypeOf<number[]>()
  expect(small.ids).toEqual([2 ** 53 - 1])
  await expect(exchange(exactSerde, plainSerde, { ids: [ID] })).rejects.toThrow(/field "ids" .* exactNumbers/)
  const { ids } = await exchange(exactSerde, exactSerde, { ids: [1, ID] })
  expectTypeOf(ids).toEqualTypeOf<(number | bigint)[]>()
  expect(ids).toEqual([1, ID])
})
