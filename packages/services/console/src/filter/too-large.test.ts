import { MetricRegistry } from '@ottla/base'
import { startHttp } from '@ottla/host'
import { BatchBuilder } from '@ottla/protocol'
import { expect, it, onTestFinished } from 'vitest'
import type { RecordRow } from '../record-types.ts'
import { searchBatches } from '../search/batches.ts'
import { SchemaTexts, type UndecodedReason } from '../search/schema-texts.ts'

const MANY_OBJECTS = `[${'{},'.repeat(200_000)}{}]`
const TOO_LARGE = expect.stringContaining('too large') as string

function search(values: readonly string[], filter: string, columns: readonly string[] = []): readonly RecordRow[] {
  const builder = new BatchBuilder({})
  for (const value of values) builder.append(1, null, Buffer.from(value))
  const place = { topic: 'orders', partition: 0, from: 0, to: values.length }
  const flags = { isCommitted: false, isUntruncated: false }
  return searchBatches({ bytes: builder.build(), outcomes: 'open', filter, columns, ...place, ...flags }, null).records
}

it('shows an error row for a record with too many JSON values, and filters the others', () => {
  const commas = JSON.stringify({ total: 1, note: '",{'.repeat(200_000) })
  expect(search([MANY_OBJECTS, commas, 'a,'.repeat(300_000)], 'total = 1')).toMatchObject([
    { offset: '0', problem: TOO_LARGE },
    { offset: '1', problem: null },
  ])
})

it('limits the columns of a record together', () => {
  const [row] = search([JSON.stringify({ a: 'x'.repeat(1_000_000) })], '', Array(20).fill('a'))
  expect(row!.problem).toEqual(TOO_LARGE)
  expect(row!.fields).toEqual(Array(20).fill(null))
})

it('shows a record for which the filter needs too much work', () => {
  const values = [JSON.stringify({ a: 'x'.repeat(200_000) }), '{"a":"x"}']
  expect(search(values, "regexp_extract('(?:x?){1000}[yz]', a) is not null")).toMatchObject([{ problem: TOO_LARGE }])
})

const LONG_NAME = { type: 'record', name: 'Flag', fields: [{ name: 'a'.repeat(2000), type: 'boolean' }] }

it.each([
  { schemaType: 'JSON', schema: {}, data: Buffer.from(MANY_OBJECTS) },
  // The list has 10,000 entries of one byte each.
  {
    schemaType: 'AVRO',
    schema: { type: 'array', items: LONG_NAME },
    data: Buffer.concat([Buffer.from('a09c01', 'hex'), Buffer.alloc(10_001)]),
  },
])(
  'does not decode a record that grows too much with a schema of $schemaType',
  async ({ schemaType, schema, data }) => {
    const registry = await startHttp({
      host: '127.0.0.1',
      port: 0,
      metrics: new MetricRegistry(),
      notReady: () => null,
      fallback: () => ({ fetch: () => Response.json({ schemaType, schema: JSON.stringify(schema) }) }),
    })
    onTestFinished(() => registry.close())
    const texts = new SchemaTexts(`http://127.0.0.1:${registry.address.port}`)
    const read = (): unknown => texts.read(Buffer.concat([Buffer.from('0000000001', 'hex'), data]), undefined)
    do read()
    while (await texts.load())
    const { problem, replacesRecord } = read() as UndecodedReason
    expect(problem).toBe('The data refers to schema 1, but the record is too large to decode.')
    expect(replacesRecord).toBe(true)
  },
)
