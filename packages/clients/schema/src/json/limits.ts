/** Compatibility checks shared by all types. */
import type { Problem } from '../format.ts'
import { numberOf, sortedJson } from '../json-text.ts'
import type { TypedView, View } from './view.ts'

export type Compare = (reader: View, writer: View, path: string) => readonly Problem[]

export function problem(rule: string, path: string, message: string): Problem {
  return { rule, path, message }
}

/** Compares `max…` and `min…`. */
export function minMaxProblems(reader: TypedView, writer: TypedView, path: string, what: string): Problem[] {
  return [...limitProblems(reader, writer, path, `max${what}`), ...limitProblems(reader, writer, path, `min${what}`)]
}

export function limitProblems(reader: TypedView, writer: TypedView, path: string, keyword: string): Problem[] {
  const [readerValue, writerValue] = [reader, writer].map(({ keywords }) => keywords[keyword])
  const [readerLimit, writerLimit] = [numberOf(readerValue), numberOf(writerValue)]
  // In older drafts, `exclusiveMaximum` is true or false.
  if (readerLimit === null) {
    return readerValue === true && writerValue !== true ? [keywordProblem(path, keyword, 'ADDED', 'true')] : []
  }
  if (writerLimit === null) return [keywordProblem(path, keyword, 'ADDED', String(readerLimit))]
  const isUpper = keyword.toLowerCase().includes('max')
  const isNarrower = isUpper ? readerLimit < writerLimit : readerLimit > writerLimit
  return isNarrower ? [keywordProblem(path, keyword, isUpper ? 'DECREASED' : 'INCREASED', String(readerLimit))] : []
}

/** The reader may leave a keyword out, but must not change it. */
export function requireUnchanged(reader: TypedView, writer: TypedView, path: string, keyword: string): Problem[] {
  const readerValue = reader.keywords[keyword]
  const writerValue = writer.keywords[keyword]
  if (
    readerValue === undefined ||
    readerValue === false ||
    sortedJson(readerValue) === sortedJson(writerValue ?? null)
  ) {
    return []
  }
  return [keywordProblem(path, keyword, writerValue === undefined ? 'ADDED' : 'CHANGED', sortedJson(readerValue))]
}

function keywordProblem(path: string, keyword: string, change: string, value: string): Problem {
  const rule = `${keyword.replaceAll(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}_${change}`
  return problem(rule, `${path}/${keyword}`, `the reader has ${keyword} ${value}`)
}
