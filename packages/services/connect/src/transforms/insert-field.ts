import { string } from '../config/key.ts'
import type { Config, ConfigDef } from '../config/read.ts'
import { type Field, optional, type Schema, timestampSchema } from '../data/schema.ts'
import type { Fields } from '../data/values.ts'
import { ConfigError, DataError } from '../errors.ts'
import type { ConnectRecord } from '../record.ts'
import { changeFields, USE_DEFAULTS_CONFIG, useDefaultsSetting } from './fields.ts'
import { keyValueTransformations, type TransformationType } from './transformation.ts'

const SUFFIX_DOC = 'Append `!` to make the field required, or `?` to make it optional (the default).'
const fieldSetting = (what: string) => string(`The field for ${what}. ${SUFFIX_DOC}`, { default: null })

const config = {
  'topic.field': fieldSetting('the topic'),
  'partition.field': fieldSetting('the partition'),
  'offset.field': fieldSetting('the offset. Only for sinks'),
  'timestamp.field': fieldSetting('the record timestamp'),
  'static.field': fieldSetting('a fixed string'),
  'static.value': string('The value of the static field.', { default: null }),
  ...useDefaultsSetting,
} satisfies ConfigDef

type Source = 'topic' | 'partition' | 'offset' | 'timestamp' | 'static'

const SCHEMAS: Readonly<Record<Source, Schema>> = {
  topic: { type: 'string' },
  partition: { type: 'int32' },
  offset: { type: 'int64' },
  timestamp: timestampSchema,
  static: { type: 'string' },
}

interface Insertion {
  readonly source: Source
  readonly field: Field
}

export const insertField: readonly TransformationType[] = keyValueTransformations('InsertField', config, (values) => {
  const insertions = parseInsertions(values)
  const added = insertions.map((insertion) => insertion.field)
  return changeFields({
    name: 'InsertField',
    useDefaults: values[USE_DEFAULTS_CONFIG],
    schema: (schema) => ({ ...schema, fields: [...(schema.fields ?? []), ...added] }),
    value: (fields, schema, record) => {
      const inserted = insertions.flatMap(({ source, field: { name } }) => {
        const value = source === 'static' ? values['static.value'] : valueOf(record, source, schema !== null)
        return value === null && schema === null ? [] : [[name, value]]
      })
      return { ...fields, ...(Object.fromEntries(inserted) as Fields) }
    },
  })
})

function parseInsertions(values: Config<typeof config>): Insertion[] {
  const sources = (Object.keys(SCHEMAS) as Source[]).filter((source) => values[`${source}.field`] !== null)
  if (sources.length === 0) {
    throw new ConfigError('InsertField has no field to insert. Set one, such as `timestamp.field`')
  }
  if (values['static.field'] !== null && values['static.value'] === null) {
    throw new ConfigError('`static.field` of InsertField requires `static.value`')
  }
  return sources.map((source) => {
    const spec = values[`${source}.field`]!
    const schema = SCHEMAS[source]
    return {
      source,
      field: { name: spec.replace(/[!?]$/, ''), schema: spec.endsWith('!') ? schema : optional(schema) },
    }
  })
}

function valueOf(record: ConnectRecord, source: Exclude<Source, 'static'>, hasSchema: boolean): unknown {
  if (source === 'offset' && record.offset === undefined) {
    throw new DataError('InsertField can insert offsets only for sinks')
  }
  const value = record[source] ?? null
  return source === 'timestamp' && hasSchema && value !== null ? new Date(value) : value
}
