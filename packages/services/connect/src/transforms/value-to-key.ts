import { list } from '../config/key.ts'
import type { ConfigDef } from '../config/read.ts'
import { requireFields } from '../data/values.ts'
import { DataError } from '../errors.ts'
import { fieldAt, parseFieldPath, syntaxVersionSetting, valueAt } from './field-path.ts'
import { USE_DEFAULTS_CONFIG, useDefaultsSetting } from './fields.ts'
import { oncePerSchema, recordTransformation, type TransformationType } from './transformation.ts'

const config = {
  fields: list('Fields of the value that become the key.'),
  'field.syntax.version': syntaxVersionSetting,
  ...useDefaultsSetting,
} satisfies ConfigDef

export const valueToKey: TransformationType = recordTransformation('ValueToKey', config, (values) => {
  const paths = values.fields.map((name) => ({ name, steps: parseFieldPath(name, values['field.syntax.version']) }))
  const keySchema = oncePerSchema((schema) => ({
    type: 'struct',
    fields: paths.map(({ name, steps }) => {
      const field = fieldAt(schema, steps)
      if (field === undefined) throw new DataError(`Field does not exist: ${name}`)
      return { name, schema: field.schema }
    }),
  }))
  return (record) => {
    const { schema, value } = record.value
    const fields = requireFields(value, 'ValueToKey')
    const key = Object.fromEntries(
      paths.map(({ name, steps }) => [name, valueAt(fields, schema, steps, values[USE_DEFAULTS_CONFIG])]),
    )
    return { ...record, key: { schema: schema === null ? null : keySchema(schema), value: key } }
  }
})
