// Confluent's client reads what the converters of Connect write, and the converters read what the client writes.
import { deepStrictEqual } from 'node:assert'
import { join } from 'node:path'
import { converterOf, decimalSchema, type Schema, struct } from '@ottla/connect'
import { interopDir, pythonSchemaModules } from '../harness/cache.ts'
import { runCommand } from '../harness/process.ts'

export const CONVERTERS = {
  avro: 'io.confluent.connect.avro.AvroConverter',
  json: 'io.confluent.connect.json.JsonSchemaConverter',
  protobuf: 'io.confluent.connect.protobuf.ProtobufConverter',
} as const

const logical = (type: Schema['type'], name: string): Schema => ({
  type,
  name: `org.apache.kafka.connect.data.${name}`,
  version: 1,
})

const ORDER = struct(
  {
    id: { type: 'int64' },
    small: { type: 'int16' },
    note: { type: 'string', optional: true },
    price: decimalSchema(2),
    day: logical('int32', 'Date'),
    at: logical('int64', 'Timestamp'),
    tags: { type: 'array', items: { type: 'string' } },
    counts: { type: 'map', keys: { type: 'string' }, values: { type: 'int32' } },
    place: struct({ city: { type: 'string' } }, { name: 'shop.Place', optional: true }),
  },
  { name: 'shop.Order' },
)
const AT = new Date('2026-02-03T12:34:56.789Z')

/** `converters.py` knows this value. */
const WRITTEN = {
  id: 9007199254740993n,
  small: -7,
  note: null,
  price: '-12.50',
  day: new Date('2026-02-03'),
  at: AT,
  tags: ['a', 'ü'],
  counts: { a: 1 },
  place: { city: 'Bonn' },
}

/** What `converters.py` writes with schemas of its own. */
const READ = {
  avro: {
    id: 7,
    mood: 'sad',
    price: '12.50',
    at: AT,
    note: null,
    either: { string: null, double: 1.5 },
    counts: { a: 1 },
  },
  json: { id: 7, mood: 'sad', note: null, place: { city: 'Bonn' } },
  protobuf: { id: 7, mood: 'SAD', at: AT, counts: { a: 1 }, note: null, tags: ['a'] },
}

export async function exchangeWithConverters(registry: string): Promise<void> {
  const props = { 'value.converter.schema.registry.url': registry, 'value.converter.optional.for.nullables': 'true' }
  for (const format of ['avro', 'json', 'protobuf'] as const) {
    const converter = converterOf(CONVERTERS[format], 'value.converter', props)
    const bytes = await converter.toBytes(`by-ottla-${format}`, { schema: ORDER, value: WRITTEN })
    const script = join(interopDir, 'connect', 'converters.py')
    const { code, stdout, stderr } = await runCommand('python3', [script, pythonSchemaModules, registry, format], {
      stdin: bytes!,
    })
    if (code !== 0) {
      throw new Error(`the client failed with ${format}: ${stderr.trim().split('\n').slice(-3).join(' ')}`)
    }
    const { schema, value } = await converter.fromBytes('any', Buffer.from(stdout.trim(), 'hex'))
    deepStrictEqual(value, READ[format])
    deepStrictEqual(
      schema?.fields?.map(({ name }) => name),
      Object.keys(READ[format]),
    )
  }
}
