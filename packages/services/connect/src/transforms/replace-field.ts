import { list } from '../config/key.ts'
import type { ConfigDef } from '../config/read.ts'
import { ConfigError } from '../errors.ts'
import { changeFields, USE_DEFAULTS_CONFIG, useDefaultsSetting } from './fields.ts'
import { keyValueTransformations, type TransformationType } from './transformation.ts'

const config = {
  exclude: list('Fields to remove.', { default: [] }),
  include: list('Fields to keep. All others are removed.', { default: [] }),
  blacklist: list('The legacy name of `exclude`.', { default: [], importance: 'LOW' }),
  whitelist: list('The legacy name of `include`.', { default: [], importance: 'LOW' }),
  renames: list('Fields to rename, such as `old:new,other:another`.', { default: [] }),
  ...useDefaultsSetting,
} satisfies ConfigDef

/** Removes and renames fields. */
export const replaceField: readonly TransformationType[] = keyValueTransformations('ReplaceField', config, (values) => {
  // Apache Kafka 4 ignores the legacy names, which would leak fields that the user meant to remove.
  const exclude = [...values.exclude, ...values.blacklist]
  const include = values.include.length > 0 ? values.include : values.whitelist
  const renames = parseRenames(values.renames)
  const isKept = (name: string): boolean => !exclude.includes(name) && (include.length === 0 || include.includes(name))
  const renamed = (name: string): string => renames.get(name) ?? name
  return changeFields({
    name: 'ReplaceField',
    useDefaults: values[USE_DEFAULTS_CONFIG],
    schema: ({ fields = [], ...schema }) => ({
      ...schema,
      fields: fields.filter(({ name }) => isKept(name)).map((field) => ({ ...field, name: renamed(field.name) })),
    }),
    value: (fields) => {
      const kept = Object.entries(fields).filter(([name]) => isKept(name))
      return Object.fromEntries(kept.map(([name, value]) => [renamed(name), value]))
    },
  })
})

function parseRenames(mappings: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    mappings.map((mapping) => {
      const parts = mapping.split(':')
      if (parts.length !== 2) throw new ConfigError(`Invalid rename mapping: ${mapping}`)
      return [parts[0]!, parts[1]!]
    }),
  )
}
