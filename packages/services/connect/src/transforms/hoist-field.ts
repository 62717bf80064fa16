import { string } from '../config/key.ts'
import { keyValueTransformations, oncePerSchema, type TransformationType } from './transformation.ts'

/** Puts the whole key or value into a field of a new object. */
export const hoistField: readonly TransformationType[] = keyValueTransformations(
  'HoistField',
  { field: string('The name of the field that wraps the key or value.') },
  ({ field }) => {
    const hoisted = oncePerSchema((schema) => ({ type: 'struct', fields: [{ name: field, schema }] }))
    return ({ schema, value }) => ({ schema: schema === null ? null : hoisted(schema), value: { [field]: value } })
  },
)
