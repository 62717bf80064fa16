/** Paths to nested fields (KIP-821): `address.city`. A name that contains a dot is quoted with backticks. */
import { type ConfigKey, string } from '../config/key.ts'
import type { Field, Schema } from '../data/schema.ts'
import { findField } from '../data/schema.ts'
import { requireFields, valueOf } from '../data/values.ts'
import { ConfigError } from '../errors.ts'

export const syntaxVersionSetting: ConfigKey<string> = string(
  'The field syntax: V1 for a plain name, or V2 for a path such as `address.city`.',
  {
    default: 'V1',
    oneOf: ['V1', 'V2'],
  },
)

const PATH_STEP_PATTERN = /`((?:[^`\\]|\\`|\\|`(?!\.|$))*)`(\.|$)|([^.]*)(\.|$)/y

export function parseFieldPath(path: string, syntax: string): readonly string[] {
  if (syntax === 'V1') return [path]
  const steps: string[] = []
  PATH_STEP_PATTERN.lastIndex = 0
  for (let hasMore = true; hasMore;) {
    const match = PATH_STEP_PATTERN.exec(path)!
    const [, quoted, afterQuoted, plain, afterPlain] = match
    if (plain?.startsWith('`') === true) throw new ConfigError(`Incomplete backtick pair in path: [${path}]`)
    steps.push(quoted?.replaceAll('\\`', '`') ?? plain!)
    hasMore = (afterQuoted ?? afterPlain) === '.'
  }
  return steps
}

/** undefined if the schema has no such field. */
export function fieldAt(schema: Schema, steps: readonly string[]): Field | undefined {
  let field: Field | undefined
  for (const step of steps) {
    field = findField(field?.schema ?? schema, step)
    if (field === undefined) return undefined
  }
  return field
}

/** null if a part of the path is missing. */
export function valueAt(value: unknown, schema: Schema | null, steps: readonly string[], useDefault: boolean): unknown {
  let found = value
  let at = schema
  for (const step of steps) {
    if ((found ?? null) === null) return null
    const next = at === null ? undefined : findField(at, step)?.schema
    found = valueOf(requireFields(found, 'a nested field'), step, next, useDefault)
    at = next ?? null
  }
  return found ?? null
}
