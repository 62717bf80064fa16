/** Transformations of headers. */
import { list, string } from '../config/key.ts'
import type { ConfigDef } from '../config/read.ts'
import { inferValue } from '../converters/header.ts'
import { findField } from '../data/schema.ts'
import { requireFields } from '../data/values.ts'
import { ConfigError, DataError } from '../errors.ts'
import type { ConnectRecord } from '../record.ts'
import { structFields, USE_DEFAULTS_CONFIG, useDefaultsSetting } from './fields.ts'
import { oncePerSchema, recordTransformation, type Transform, type TransformationType } from './transformation.ts'

const insertConfig = {
  header: string('The name of the header.'),
  'value.literal': string('The header value. Numbers, booleans and times are recognized.'),
}

export const insertHeader: TransformationType = recordTransformation(
  'InsertHeader',
  insertConfig,
  ({ header, 'value.literal': value }) => {
    const inserted = { key: header, data: inferValue(value) }
    return (record) => ({ ...record, headers: [...record.headers, inserted] })
  },
)

export const dropHeaders: TransformationType = recordTransformation(
  'DropHeaders',
  { headers: list('The headers to remove.') },
  ({ headers: names }) =>
    (record) => ({ ...record, headers: record.headers.filter(({ key }) => !names.includes(key)) }),
)

const headerFromConfig = {
  fields: list('Fields whose values become headers.'),
  headers: list('The names of the headers, in the same order.'),
  operation: string('`move` removes the fields, `copy` keeps them.', { oneOf: ['move', 'copy'] }),
  ...useDefaultsSetting,
} satisfies ConfigDef

export const headerFrom: readonly TransformationType[] = [
  headerFromPart('Key', 'key'),
  headerFromPart('Value', 'value'),
]

function headerFromPart(variant: string, part: 'key' | 'value'): TransformationType {
  return recordTransformation(`HeaderFrom$${variant}`, headerFromConfig, (values): Transform => {
    const { fields: names, headers, operation, [USE_DEFAULTS_CONFIG]: defaults } = values
    if (names.length !== headers.length) {
      throw new ConfigError('`fields` and `headers` of HeaderFrom must have the same number of names')
    }
    const isRetained = (name: string): boolean => !names.includes(name)
    const remaining = oncePerSchema(({ fields = [], ...schema }) => ({
      ...schema,
      fields: fields.filter(({ name }) => isRetained(name)),
    }))
    return (record) => {
      const { schema, value } = (record as ConnectRecord)[part]
      const fields =
        schema === null ? requireFields(value, 'HeaderFrom') : structFields(schema, value, 'HeaderFrom', defaults)
      const added = names.map((name, index) => {
        const field = schema === null ? null : findField(schema, name)
        if (field === undefined) throw new DataError(`Field does not exist: ${name}`)
        return { key: headers[index]!, data: { schema: field?.schema ?? null, value: fields[name] ?? null } }
      })
      if (operation === 'copy') return { ...record, headers: [...record.headers, ...added] }
      const left = Object.fromEntries(Object.entries(fields).filter(([name]) => isRetained(name)))
      return {
        ...record,
        [part]: { schema: schema === null ? null : remaining(schema), value: left },
        headers: [...record.headers, ...added],
      }
    }
  })
}
