/** Keeps private synonyms of standard terms out of the names in production code. */
import { withoutComments } from './banned.ts'
import { type Finding, isTest, lineOf, type SourceFile } from './files.ts'

const STANDARD_TERMS: Readonly<Record<string, string>> = {
  answer: 'response or result',
  answers: 'responses or results',
  facts: 'context or parameters',
  misfit: 'validation error',
  obstacle: 'error or reason',
  patience: 'timeout',
  surroundings: 'context',
  wish: 'request or signal',
}

const DECLARATION = /\b(?:class|const|function\*?|interface|let|type) (\w+)(?= ?[=:(<{]| extends | implements )/g

export function vocabulary(files: readonly SourceFile[]): Finding[] {
  const findings: Finding[] = []
  for (const { path, text } of files) {
    if (!/^packages\/.*\.tsx?$/.test(path) || isTest(path)) continue
    for (const { 1: name = '', index } of withoutComments(text).matchAll(DECLARATION)) {
      const words = name.split(/_|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase())
      const word = words.find((candidate) => Object.hasOwn(STANDARD_TERMS, candidate))
      if (word === undefined) continue
      findings.push({
        path,
        line: lineOf(text, index),
        message: `${name}: write ${STANDARD_TERMS[word]} instead of "${word}"`,
      })
    }
  }
  return findings
}
