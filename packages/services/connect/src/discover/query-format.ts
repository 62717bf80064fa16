/** The format of a SQL query's result. Its records lack the names of key columns, and in JSON also the types. */
import type { Props } from '../config/read.ts'
import { schemaToJson } from '../converters/json-schema.ts'
import { WINDOWED_CONVERTER } from '../converters/windowed.ts'
import type { Field } from '../data/schema.ts'
import { JSON_CONVERTER, registryConverterProps, STRING_CONVERTER, type TopicFormat } from './plan.ts'

interface DeclaredPart {
  /** As in SQL, such as `KAFKA` or `AVRO`. */
  readonly format: string
  readonly isUnwrapped?: boolean
  readonly columns: readonly Field[]
}

export interface QueryResult {
  readonly kind: 'table' | 'stream'
  readonly key: DeclaredPart
  readonly value: DeclaredPart
  readonly windowType: string | null
}

const SCHEMA_TYPES: Readonly<Record<string, string>> = { AVRO: 'AVRO', JSON_SR: 'JSON', PROTOBUF: 'PROTOBUF' }
const KAFKA_CONVERTERS: Readonly<Record<string, string>> = {
  string: STRING_CONVERTER,
  int32: 'org.apache.kafka.connect.converters.IntegerConverter',
  int64: 'org.apache.kafka.connect.converters.LongConverter',
  double: 'org.apache.kafka.connect.converters.DoubleConverter',
  bytes: 'org.apache.kafka.connect.converters.ByteArrayConverter',
}

export function formatFromQuery(result: QueryResult, registryUrl: string): TopicFormat {
  const { kind, key, value, windowType } = result
  const isSession = windowType === 'session'
  const keyProps = converterProps('key', key, registryUrl)
  const windowFields = windowType === null ? [] : ['WINDOWSTART', ...(isSession ? ['WINDOWEND'] : [])]
  // A bare struct looks like a key of several columns.
  const keyColumns = (key.isUnwrapped === true ? key.columns[0]?.schema.fields : undefined) ?? key.columns
  const problem = findProblem(result)
  return {
    kind,
    key: windowType === null ? keyProps : windowedProps(keyProps, isSession),
    value: converterProps('value', value, registryUrl),
    keyFields: keyColumns.map(({ name }) => name),
    isKeyNamed: true,
    valueFields: value.columns.map(({ name }) => name),
    query: { windowFields, schemas: { 'key.schema': jsonSchemaOf(key), 'value.schema': jsonSchemaOf(value) } },
    ...(problem !== null && { problem }),
  }
}

function findProblem({ key, value }: QueryResult): string | null {
  const hasFields = ({ format }: DeclaredPart): boolean => format === 'JSON' || format in SCHEMA_TYPES
  if (key.columns.length > 0 && key.format !== 'KAFKA' && !hasFields(key)) {
    return `no converter reads keys in the ${key.format} format. Create the result with KEY_FORMAT='AVRO' or 'JSON'`
  }
  if (hasFields(value) && value.isUnwrapped !== true) return null
  return "its values have no field names. Create the result with VALUE_FORMAT='AVRO' or 'JSON', and without WRAP_SINGLE_VALUE=false"
}

function converterProps(part: 'key' | 'value', { format, columns }: DeclaredPart, registryUrl: string): Props {
  const setting = `${part}.converter`
  if (columns.length === 0) return { [setting]: STRING_CONVERTER }
  if (format in SCHEMA_TYPES) return registryConverterProps(part, SCHEMA_TYPES[format]!, registryUrl)
  if (format === 'JSON') return { [setting]: JSON_CONVERTER, [`${setting}.schemas.enable`]: 'false' }
  return { [setting]: KAFKA_CONVERTERS[columns[0]!.schema.type] ?? STRING_CONVERTER }
}

function windowedProps(inner: Props, isSession: boolean): Props {
  return {
    'key.converter': WINDOWED_CONVERTER,
    'key.converter.window.type': isSession ? 'session' : 'time',
    ...Object.fromEntries(
      Object.entries(inner).map(([name, text]) => [name.replace('key.converter', '$&.inner'), text]),
    ),
  }
}

function jsonSchemaOf({ format, isUnwrapped, columns }: DeclaredPart): string {
  if (format !== 'JSON' || columns.length === 0) return ''
  return JSON.stringify(schemaToJson(isUnwrapped === true ? columns[0]!.schema : { type: 'struct', fields: columns }))
}
