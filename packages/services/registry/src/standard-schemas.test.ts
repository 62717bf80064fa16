/** The versions that Standard Schemas register as programs restart, change, and are upgraded. */
import { Kafka, topic } from '@ottla/client'
import { type JsonSchema, RegistryClient } from '@ottla/schema'
import { json } from '@ottla/schema/serdes'
import { fromJsonSchema } from '@ottla/schema/type-mapping'
import { startKafka } from '@ottla/testing'
import { afterAll, describe, expect, it } from 'vitest'
import { z } from 'zod'

const server = await startKafka({ registry: true })
afterAll(() => server.stop())
const registry = new RegistryClient(server.registryUrl)
const ORDER = { id: 'a', at: '2026-01-01T00:00:00Z', line: { n: 1 } }
const Line = z.object({ n: z.number() })
const Order = z.object({ id: z.string(), at: z.string(), line: Line.nullable(), note: z.string().optional() })
const coupon = z.string().optional()
const SCHEMAS = Object.entries<z.ZodObject>({
  plain: Order,
  defaulted: Order.extend({ currency: z.string().default('EUR') }),
  generated: Order.extend({ eventId: z.string().default(() => crypto.randomUUID()) }),
  transformed: Order.extend({ at: z.iso.datetime().transform((time) => new Date(time)) }),
})
let count = 0

async function createSubject(level?: string) {
  const name = `orders-${count++}`
  const subject = `${name}-value`
  if (level !== undefined) await registry.call('PUT', `/config/${subject}`, { compatibility: level })
  return {
    subject,
    /** Each call is a new start of the program. */
    send: async (schema: z.ZodType, options = {}): Promise<void> => {
      await using kafka = new Kafka({ brokers: server.brokers, registry: server.registryUrl })
      await kafka.producer().send(topic(name, { value: json(schema, options) }), { value: ORDER })
    },
    versions: () => registry.request('numbers', 'GET', `/subjects/${subject}/versions`),
    latest: async () =>
      (await new RegistryClient(server.registryUrl).byVersion(subject, 'latest')).schema as JsonSchema,
  }
}

/** What earlier releases registered: the output, unless it differed from the input by more than its defaults. */
function earlierText(name: string, schema: z.ZodType): string {
  const io = name === 'plain' || name === 'defaulted' ? 'output' : 'input'
  return JSON.stringify(z.toJSONSchema(schema, { target: 'draft-07', io }))
}

describe.each(SCHEMAS)('a %s schema', (name, schema) => {
  it.each(['BACKWARD', 'FULL', 'FULL_TRANSITIVE'])('gains and loses optional fields under %s', async (level) => {
    const { send, versions, latest } = await createSubject(level)
    const added = schema.extend({ coupon, line: Line.extend({ unit: coupon }).nullable() })
    const replaced = added.omit({ note: true }).extend({ gift: z.boolean().default(false) })
    const all = [schema, added, added.omit({ note: true }), replaced]
    for (const each of [...all, ...all]) await send(each)
    expect(await versions()).toEqual([1, 2, 3])
    const last = await latest()
    expect(last.violation(ORDER)).toBeNull()
    expect(last.violation({ ...ORDER, coupon: 1 })).toContain('coupon')
    expect(fromJsonSchema(last.document, 100, 'conservative')).toMatchObject({
      fields: expect.arrayContaining([
        expect.objectContaining({ name: 'coupon', type: expect.objectContaining({ kind: 'string' }) as unknown }),
      ]) as unknown,
    })
    await expect(send(replaced.extend({ coupon: z.number().optional() }))).rejects.toThrow('TYPE_CHANGED')
    await expect(send(replaced.extend({ id: z.string().max(1) }))).rejects.toThrow('LENGTH')
  })

  it('keeps the version of an earlier release, and evolves from it', async () => {
    const { subject, send, versions } = await createSubject()
    await registry.register(subject, 'JSON', earlierText(name, schema), true)
    await registry.call('PUT', `/config/${subject}`, { compatibility: 'FULL' })
    await send(schema, { register: false })
    await send(schema)
    await send(schema.omit({ note: true }))
    expect(await versions()).toEqual([1])
    await registry.call('PUT', `/config/${subject}`, { compatibility: 'BACKWARD' })
    await send(schema.extend({ coupon }))
    expect(await versions()).toEqual([1, 2])
  })
})

it('refuses to remove a field from a strict object, which could not read the old records', async () => {
  const { send } = await createSubject()
  await send(Order.strict())
  await expect(send(Order.omit({ note: true }).strict())).rejects.toThrow('PROPERTY_REMOVED')
})

it('refuses to rename a tagged field', async () => {
  const { send } = await createSubject()
  await send(Order.extend({ email: coupon.meta({ 'confluent:tags': ['PII'] }) }))
  await expect(send(Order.extend({ mail: coupon }))).rejects.toThrow('PROPERTY_REMOVED')
})
