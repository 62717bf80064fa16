/** Settings with patterns for the names of tables and columns. */
import { Pattern } from '@ottla/base/pattern'

/** Commas separate the patterns. `\,` is a comma in a pattern. */
export function splitPatterns(text: string): string[] {
  const parts = text.match(/(?:\\.?|[^\\,])+/gs) ?? []
  return parts.map((part) => part.trim().replaceAll('\\,', ',')).filter((part) => part !== '')
}

/** `a.b:x,y;a.c:z` becomes `a.b.x`, `a.b.y` and `a.c.z`. Returns null if the syntax is invalid. */
export function parseKeyPatterns(text: string): string[] | null {
  const tables = text.split(';').filter((entry) => entry.trim() !== '')
  const pairs = tables.map((table) => table.split(':').map((part) => part.trim()))
  if (pairs.some((pair) => pair.length !== 2 || pair.includes(''))) return null
  return pairs.flatMap(([table, columns]) => splitPatterns(columns!).map((column) => `(?:${table})\\.(?:${column})`))
}

export function compilePattern(pattern: string): Pattern {
  return Pattern.ofConfig(pattern, { ignoreCase: true })
}

/** Tests whether one of the patterns matches a whole name. */
export function createNameMatcher(patterns: readonly string[]): (name: string) => boolean {
  const compiled = patterns.map(compilePattern)
  return (name) => compiled.some((pattern) => pattern.matches(name))
}

/** Builds a predicate from an include list and an exclude list. */
export function nameFilter(included: readonly string[], excluded: readonly string[]): (name: string) => boolean {
  const isIncluded = createNameMatcher(included)
  const isExcluded = createNameMatcher(excluded)
  return (name) => (included.length === 0 || isIncluded(name)) && !isExcluded(name)
}

export function validatePatterns(patterns: readonly string[]): string | null {
  for (const pattern of patterns) {
    try {
      compilePattern(pattern)
    } catch (error) {
      return `invalid pattern ${pattern}: ${(error as Error).message}`
    }
  }
  return null
}

/** The only name that a pattern matches, or null if it has wildcards. A plain dot counts as a separator. */
export function literalNameOf(pattern: string): string | null {
  return /^(?:[^\\^$*+?()[\]{}|]|\\\W)+$/.test(pattern) ? pattern.replaceAll(/\\(.)/g, '$1') : null
}
