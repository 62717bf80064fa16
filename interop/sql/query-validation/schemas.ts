/** Schemas for inputs whose topic has none. They are deliberately independent of the schemas that SQL generates. */
import type { RegistryClient } from '@ottla/schema'
import type { Encoding, SqlType } from '@ottla/sql'

export const SCHEMA_TYPES: Readonly<Record<string, string>> = {
  AVRO: 'AVRO',
  PROTOBUF: 'PROTOBUF',
  JSON_SR: 'JSON',
  JSON: 'JSON',
}

export async function register(registry: RegistryClient, subject: string, body: object): Promise<number> {
  return (await registry.request('registered', 'POST', `/subjects/${encodeURIComponent(subject)}/versions`, body)).id
}

export function schemaFor(type: SqlType, { format, nulls }: Encoding): string {
  if (format === 'AVRO') return JSON.stringify(avroSchema(type, 'Row'))
  return format === 'JSON_SR' ? '{}' : protobufSchema(type, nulls)
}

const AVRO_TYPES: Readonly<Record<string, unknown>> = {
  INTEGER: 'int',
  BIGINT: 'long',
  DATE: { type: 'int', logicalType: 'date' },
  TIME: { type: 'int', logicalType: 'time-millis' },
  TIMESTAMP: { type: 'long', logicalType: 'timestamp-millis' },
}

function avroSchema(type: SqlType, name: string): unknown {
  const nullable = (inner: SqlType, index = 0): unknown => ['null', avroSchema(inner, `${name}_${index}`)]
  if (type.kind === 'STRUCT') {
    const fields = type.fields.map((field, at) => ({ name: field.name, type: nullable(field.type, at), default: null }))
    return { type: 'record', name, fields }
  }
  if (type.kind === 'MAP') return { type: 'map', values: nullable(type.item) }
  if (type.kind === 'ARRAY') return { type: 'array', items: nullable(type.item) }
  if (type.kind === 'DECIMAL') {
    return { type: 'bytes', logicalType: 'decimal', precision: type.precision, scale: type.scale }
  }
  return AVRO_TYPES[type.kind] ?? type.kind.toLowerCase()
}

const PROTOBUF_SCALARS: Readonly<Record<string, string>> = {
  BOOLEAN: 'Bool',
  INTEGER: 'Int32',
  BIGINT: 'Int64',
  DOUBLE: 'Double',
  STRING: 'String',
  BYTES: 'Bytes',
}
const PROTOBUF_MESSAGES: Readonly<Record<string, string>> = {
  DECIMAL: 'confluent.type.Decimal',
  DATE: 'google.type.Date',
  TIME: 'google.type.TimeOfDay',
  TIMESTAMP: 'google.protobuf.Timestamp',
}

function protobufSchema(root: SqlType, nulls: Encoding['nulls']): string {
  const imports = new Set(nulls === 'wrapper' ? ['google/protobuf/wrappers'] : [])
  const messages: string[] = []
  const declare = (type: SqlType): string => {
    if (type.kind === 'MAP') return `map<string, ${declare(type.item)}>`
    if (type.kind === 'ARRAY') return `repeated ${declare(type.item)}`
    if (type.kind === 'STRUCT') {
      // Reserve the position before descending, because the root must be the first message.
      const index = messages.push('') - 1
      const fields = type.fields.map((field, at) => {
        const label = nulls === 'optional' && !('item' in field.type) ? 'optional ' : ''
        return `${label}${declare(field.type)} ${field.name} = ${at + 1};`
      })
      messages[index] = `message Msg${index} { ${fields.join(' ')} }`
      return `Msg${index}`
    }
    const scalar = PROTOBUF_SCALARS[type.kind]
    if (scalar !== undefined) return nulls === 'wrapper' ? `google.protobuf.${scalar}Value` : scalar.toLowerCase()
    const message = PROTOBUF_MESSAGES[type.kind]!
    imports.add(message.toLowerCase().replaceAll('.', '/'))
    return message
  }
  declare(root)
  return ['syntax = "proto3";', ...Array.from(imports, (path) => `import "${path}.proto";`), ...messages].join('\n')
}
