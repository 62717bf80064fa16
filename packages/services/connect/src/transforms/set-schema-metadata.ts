import { int, string } from '../config/key.ts'
import type { ConfigDef } from '../config/read.ts'
import { ConfigError, DataError } from '../errors.ts'
import { structFields, USE_DEFAULTS_CONFIG, useDefaultsSetting } from './fields.ts'
import { keyValueTransformations, oncePerSchema, type TransformationType } from './transformation.ts'

const config = {
  'schema.name': string('The new name of the schema.', { default: null }),
  'schema.version': int('The new version of the schema.', { default: null }),
  ...useDefaultsSetting,
} satisfies ConfigDef

export const setSchemaMetadata: readonly TransformationType[] = keyValueTransformations(
  'SetSchemaMetadata',
  config,
  ({ 'schema.name': name, 'schema.version': version, [USE_DEFAULTS_CONFIG]: defaults }) => {
    if (name === null && version === null) {
      throw new ConfigError('SetSchemaMetadata requires `schema.name` or `schema.version`')
    }
    const changed = oncePerSchema((schema) => ({
      ...schema,
      ...(name === null ? {} : { name }),
      ...(version === null ? {} : { version }),
    }))
    return ({ schema, value }) => {
      if (schema === null && (value ?? null) !== null) {
        throw new DataError('SetSchemaMetadata requires a record with a schema')
      }
      const isStruct = schema?.type === 'struct' && (value ?? null) !== null
      const filled = isStruct ? structFields(schema, value, 'SetSchemaMetadata', defaults) : value
      return { schema: schema === null ? null : changed(schema), value: filled }
    }
  },
)
