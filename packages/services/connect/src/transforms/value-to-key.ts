import { list } from '../config/key.ts'
import type { ConfigDef } from '../config/read.ts'
import { fieldOf } from '../data/schema.ts'
import { fieldsOf } from '../data/values.ts'
import { DataError } from '../errors.ts'
import { structFields, USE_DEFAULTS, useDefaults } from './fields.ts'
import { oncePerSchema, onRecord, type TransformationType } from './transformation.ts'

const config = { fields: list('Fields of the value that become the key.'), ...useDefaults } satisfies ConfigDef

export const valueToKey: TransformationType = onRecord(
  'ValueToKey',
  config,
  ({ fields: names, [USE_DEFAULTS]: defaults }) => {
    const keySchema = oncePerSchema((schema) => ({
      type: 'struct',
      fields: names.map((name) => {
        const field = fieldOf(schema, name)
        if (field === undefined) throw new DataError(`Field does not exist: ${name}`)
        return field
      }),
    }))
    return (record) => {
      const { schema, value } = record.value
      const fields =
        schema === null ? fieldsOf(value, 'ValueToKey') : structFields(schema, value, 'ValueToKey', defaults)
      const key = Object.fromEntries(names.map((name) => [name, fields[name] ?? null]))
      return { ...record, key: { schema: schema === null ? null : keySchema(schema), value: key } }
    }
  },
)
