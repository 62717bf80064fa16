/** Compatibility checks shared by all types. */
import type { Problem } from '../format.ts'
import { numberOf, sortedJson } from '../json-text.ts'
import type { TypedView, View } from './view.ts'

export type Compare = (reader: View, writer: View, path: string) => readonly Problem[]

export function problem(rule: string, path: string, message: string): Problem {
  return { rule, path, message }
}

/** Compares `max…` and `min…`. */
export function limits(reader: TypedView, writer: TypedView, path: string, what: string): Problem[] {
  return [...limit(reader, writer, path, `max${what}`), ...limit(reader, writer, path, `min${what}`)]
}

export function limit(reader: TypedView, writer: TypedView, path: string, keyword: string): Problem[] {
  const [now, old] = [reader, writer].map(({ keywords }) => keywords[keyword])
  const [limitNow, limitOld] = [numberOf(now), numberOf(old)]
  // In older drafts, `exclusiveMaximum` is true or false.
  if (limitNow === null) return now === true && old !== true ? [keywordProblem(path, keyword, 'ADDED', 'true')] : []
  if (limitOld === null) return [keywordProblem(path, keyword, 'ADDED', String(limitNow))]
  const isUpper = keyword.toLowerCase().includes('max')
  const isNarrower = isUpper ? limitNow < limitOld : limitNow > limitOld
  return isNarrower ? [keywordProblem(path, keyword, isUpper ? 'DECREASED' : 'INCREASED', String(limitNow))] : []
}

/** The reader may leave a keyword out, but must not change it. */
export function requireUnchanged(reader: TypedView, writer: TypedView, path: string, keyword: string): Problem[] {
  const now = reader.keywords[keyword]
  const old = writer.keywords[keyword]
  if (now === undefined || now === false || sortedJson(now) === sortedJson(old ?? null)) return []
  return [keywordProblem(path, keyword, old === undefined ? 'ADDED' : 'CHANGED', sortedJson(now))]
}

function keywordProblem(path: string, keyword: string, change: string, value: string): Problem {
  const rule = `${keyword.replaceAll(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}_${change}`
  return problem(rule, `${path}/${keyword}`, `the reader has ${keyword} ${value}`)
}
