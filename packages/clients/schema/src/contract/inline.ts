/** Detects tags and rules in the text of a stored schema, without parsing it. */
import type { Metadata } from './rule-set.ts'

/** JSON can spell any character of a keyword as an escape. */
function unescaped(text: string): string {
  return text.replaceAll(/\\u([\da-fA-F]{4})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))
}

export function hasInlineRules({ schema }: { readonly schema: string }): boolean {
  return unescaped(schema).includes('"confluent:rules"') || (schema.includes('_meta)') && /\brules ?[:=]/.test(schema))
}

/** Does not follow references. In Protobuf, `tags = 1` declares a field. */
export function hasTags(schema: string, metadata: Metadata | undefined): boolean {
  return (
    Object.keys(metadata?.tags ?? {}).length > 0 ||
    unescaped(schema).includes('"confluent:tags"') ||
    (/\b(?:field|message)_meta\b/.test(schema) && /\btags\b(?!\s*=\s*\d)/.test(schema))
  )
}
