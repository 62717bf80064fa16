import { SchemaError } from '../format.ts'
import { isObject } from '../json-text.ts'
import type { JsonDocument } from './document.ts'
import { innerSchemas } from './keywords.ts'
import { matches } from './pattern.ts'

/** Explains which constraint cannot be validated, or returns null. */
export function explainUncheckedKeyword(document: JsonDocument): string | null {
  const reached = new Set([document.root].filter(isObject))
  try {
    for (const schema of reached) {
      const { keywords, problems, resource } = document.infoOf(schema)
      if (problems.length > 0) return problems[0]!
      const { pattern, patternProperties = {}, $ref, $dynamicRef, $recursiveRef } = keywords
      for (const source of [pattern, ...Object.keys(patternProperties as object)]) {
        if (typeof source === 'string') matches(source, '')
      }
      const references = [$ref, $dynamicRef, $recursiveRef].filter((reference) => typeof reference === 'string')
      const targets = references.map((reference) => document.find(reference, schema).schema)
      // A dynamic reference may lead to any anchor.
      const anchors = schema === resource.root ? [...resource.anchors.values()] : []
      for (const inner of [...innerSchemas(keywords), ...targets.filter(isObject), ...anchors]) reached.add(inner)
    }
    return null
  } catch (error) {
    if (error instanceof SchemaError) return error.message
    throw error
  }
}
