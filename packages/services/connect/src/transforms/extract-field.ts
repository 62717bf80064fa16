import { string } from '../config/key.ts'
import type { ConfigDef } from '../config/read.ts'
import { DataError } from '../errors.ts'
import { fieldAt, parseFieldPath, syntaxVersionSetting, valueAt } from './field-path.ts'
import { USE_DEFAULTS_CONFIG, useDefaultsSetting } from './fields.ts'
import { keyValueTransformations, type TransformationType } from './transformation.ts'

const config = {
  field: string('The field that becomes the whole key or value.'),
  'field.syntax.version': syntaxVersionSetting,
  ...useDefaultsSetting,
} satisfies ConfigDef

export const extractField: readonly TransformationType[] = keyValueTransformations('ExtractField', config, (values) => {
  const steps = parseFieldPath(values.field, values['field.syntax.version'])
  return ({ schema, value }) => {
    const field = schema === null ? null : fieldAt(schema, steps)
    if (field === undefined) throw new DataError(`Unknown field: ${values.field}`)
    return { schema: field?.schema ?? null, value: valueAt(value, schema, steps, values[USE_DEFAULTS_CONFIG]) }
  }
})
