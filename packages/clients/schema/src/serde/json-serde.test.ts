import type { RegistryConnection } from '@ottla/base'
import { toStandardJsonSchema } from '@valibot/to-json-schema'
import { type } from 'arktype'
import * as v from 'valibot'
import { describe, expect, expectTypeOf, it } from 'vitest'
import { z } from 'zod'
import * as mini from 'zod/mini'
import { type JsonSchema, jsonFormat } from '../json/json.ts'
import { json } from './json-serde.ts'
import type { SchemaSerde } from './serde.ts'
import type { StandardSchema } from './standard-schema.ts'

const registry = { url: 'memory:', isInMemory: true } as RegistryConnection
const context = { topic: 'orders', part: 'value', registry } as const

/** Returns the JSON in the record, and the value that a consumer gets. */
async function exchange<T, Input>(serde: SchemaSerde<T, Input>, value: NoInfer<Input>): Promise<[string, T]> {
  const bytes = await serde.serialize(value as unknown as T, context)
  return [bytes.toString('utf8', 5), await serde.deserialize(bytes, context)]
}

const registered = (schema: StandardSchema) => jsonFormat.parse(json(schema).definition.text, [])

describe.each<[string, StandardSchema<{ id: string; total?: number | undefined }, { id: string; total: number }>]>([
  ['zod', z.object({ id: z.string().refine((id) => id !== 'x'), total: z.number().default(1) })],
  [
    'valibot',
    v.object({
      id: v.pipe(
        v.string(),
        v.check((id) => id !== 'x'),
      ),
      total: v.optional(v.number(), 1),
    }),
  ],
  [
    'the converter of valibot',
    toStandardJsonSchema(
      v.object({
        id: v.pipe(
          v.string(),
          v.check((id) => id !== 'x'),
        ),
        total: v.optional(v.number(), 1),
      }),
    ),
  ],
  ['ArkType', type({ id: type('string').narrow((id) => id !== 'x'), total: 'number = 1' })],
])('a schema of %s', (_name, schema) => {
  it('writes its defaults, and has a JSON Schema', async () => {
    expect(await exchange(json(schema), { id: 'a' })).toEqual(['{"id":"a","total":1}', { id: 'a', total: 1 }])
    expect(JSON.parse(registered(schema).text)).toMatchObject({
      properties: { id: { type: 'string' }, total: { type: 'number' } },
    })
  })

  it('checks writes and reads', async () => {
    await expect(exchange(json(schema), { id: 'x' })).rejects.toThrow(/^the value does not match its schema: id: /)
    const bytes = await json({ type: 'object' }).serialize({ id: 'a', total: 'many' }, context)
    expect(() => json(schema).deserialize(bytes, context)).toThrow(/total: /)
  })
})

it('infers both types', () => {
  const serde = json(z.object({ n: z.number().default(1) }))
  expectTypeOf(serde).toEqualTypeOf<SchemaSerde<{ n: number }, { n?: number | undefined }>>()
})

it('removes unknown properties, and accepts new optional ones as a new version', async () => {
  const old = z.object({ id: z.string() })
  expect((await exchange(json(old), { id: 'a', secret: 1 } as never))[0]).toBe('{"id":"a"}')
  const current = old.extend({ note: z.string().optional(), total: z.number().default(0) })
  expect(registered(current).problemsReading(registered(old))).toEqual([])
})

it('transforms a value only once, and not in a state store', async () => {
  const serde = json(
    z.object({ cents: z.number().transform((n) => n * 100), at: z.iso.date().transform((day) => new Date(day)) }),
  )
  expect(await exchange(serde, { cents: 2, at: '2026-01-02' })).toEqual([
    '{"cents":2,"at":"2026-01-02"}',
    { cents: 200, at: new Date('2026-01-02') },
  ])
  const cents = json(z.number().transform((n) => n * 100))
  expect(() => cents.serialize(200, { ...context, isInternal: true })).toThrow('its schema transforms it')
})

it.each<[string, StandardSchema]>([
  ['a transformed input', z.object({ list: z.array(z.object({ n: z.number().transform((n) => n + 1) }).nullable()) })],
  [
    'a transformed output',
    z.object({ list: z.array(z.object({ n: z.number() }).transform((item) => ({ ...item, more: 1 }))) }),
  ],
  [
    'an intersection',
    z.intersection(z.object({ list: z.array(z.object({ n: z.number() })) }), z.object({ secret: z.number() })),
  ],
  ['a loose object', v.looseObject({ list: v.array(v.object({ n: v.number() })) })],
  ['ArkType', type({ list: type({ n: 'number' }).array() })],
])('writes a record that matches the JSON Schema of %s', async (_name, schema) => {
  const [text] = await exchange(json(schema), { list: [{ n: 1, secret: 1 }], secret: 1 })
  expect((registered(schema) as JsonSchema).violation(JSON.parse(text))).toBeNull()
})

it('reads a large number, and loses no digits with exactNumbers', async () => {
  expect((await exchange(json(z.array(z.number())), [1e20]))[1]).toEqual([1e20])
  const bytes = await json({ type: 'integer' }).serialize(2n ** 53n + 1n, context)
  expect(() => json(z.number()).deserialize(bytes, context)).toThrow('would lose digits')
  expect(json(z.number(), { exactNumbers: false }).deserialize(bytes, context)).toBe(2 ** 53)
  expect(() => json(z.number(), { exactNumbers: true }).deserialize(bytes, context)).toThrow('received bigint')
})

it('waits for an async validation', async () => {
  const serde = json(z.string().refine((id) => Promise.resolve(id !== 'x'), 'is taken'))
  expect(await exchange(serde, 'a')).toEqual(['"a"', 'a'])
  await expect(exchange(serde, 'x')).rejects.toThrow('is taken')
})

it('rejects types that JSON does not have', async () => {
  expect(() => json(z.object({ at: z.date() }))).toThrow(/Date cannot be represented.*z\.iso\.datetime\(\)/)
  await expect(exchange(json(v.object({ at: v.date() })), { at: new Date() })).rejects.toThrow('change on a round trip')
  await expect(exchange(json(z.object({ at: z.any() })), { at: new Date() })).rejects.toThrow('change on a round trip')
})

it('takes the JSON Schema for a library that has none', async () => {
  const schema = mini.object({ id: mini.string() })
  expect(() => json(schema)).toThrow('json(schema, { jsonSchema })')
  expect((await exchange(json(schema, { jsonSchema: mini.toJSONSchema(schema) }), { id: 'a' }))[1]).toEqual({ id: 'a' })
})

it('takes the result of z.toJSONSchema', async () => {
  const serde = json<{ host: string }>(z.toJSONSchema(z.object({ host: z.hostname() })))
  expect((await exchange(serde, { host: 'a.b' }))[1]).toEqual({ host: 'a.b' })
  await expect(exchange(serde, { host: '-' })).rejects.toThrow('host')
})

it('rejects other objects', () => {
  // @ts-expect-error An example of a value.
  expect(() => json({ id: 'string' })).toThrow('has no keyword')
  // @ts-expect-error The shape without `z.object`.
  expect(() => json({ id: z.string() })).toThrow('has no keyword')
  // @ts-expect-error No schema.
  expect(() => json()).toThrow('use json() from ottla/client')
  // @ts-expect-error A class.
  expect(() => json(Date)).toThrow('not a plain object')
  expect(() => json({})).toThrow('has no keyword')
  expect(() => json({ type: 'record', name: 'A', fields: [] })).toThrow('use avro()')
  expect(() => json({ type: 'object', properties: { id: z.string() } })).toThrow("a validation library's schema")
})
