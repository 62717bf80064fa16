/** Recognizes the placeholder that Debezium sends for a large value that an UPDATE has not changed. */
import { isDeepStrictEqual } from 'node:util'
import { unavailablePlaceholder } from '../../connectors/debezium/postgres/columns.ts'
import type { Schema } from '../../data/schema.ts'

export const DEFAULT_PLACEHOLDER = '__debezium_unavailable_value'

/** Returns a test for column values. */
export function placeholderTest(text: string): (schema: Schema | null, value: unknown) => boolean {
  const bytes = Buffer.from(text)
  const hstore = { [text]: text }
  const schemalessForms = [text, bytes.toString('base64'), [text], [...bytes], JSON.stringify(hstore)]
  const formsBySchema = new WeakMap<Schema, readonly unknown[]>()
  const formsOf = (schema: Schema): readonly unknown[] => {
    let forms = formsBySchema.get(schema)
    if (forms === undefined) {
      // In other structs, the placeholder would be an ordinary value such as zero.
      const { type, name } = schema.items ?? schema
      const isForeign = type === 'struct' && name?.startsWith('io.debezium.') !== true
      forms = isForeign ? [] : [unavailablePlaceholder(schema, text), hstore, JSON.stringify(hstore)]
      formsBySchema.set(schema, forms)
    }
    return forms
  }
  return (schema, value) => {
    if (value === null || (typeof value !== 'string' && typeof value !== 'object')) return false
    const forms = schema === null ? schemalessForms : formsOf(schema)
    return typeof value === 'string' ? forms.includes(value) : forms.some((form) => isDeepStrictEqual(form, value))
  }
}
