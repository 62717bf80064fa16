/** Decides which records a search shows. */
import { type BareWord, compileFilterExpression, FilterError } from './expression.ts'
import { type CandidateRecord, Fields } from './fields.ts'
import { splitFilter, withoutStrings } from './syntax.ts'
import { hasFieldPairs, substringFilter } from './text.ts'

export type Filter = (record: CandidateRecord) => boolean

/** Throws FilterError for an invalid condition. */
export function compileFilter(filter: string): Filter {
  const { text, condition } = splitFilter(filter)
  const containsText = text === '' ? () => true : substringFilter(text)
  if (condition === '') return containsText
  const matchesCondition = compileCondition(condition)
  return (record) => containsText(record) && matchesCondition(record)
}

/** What a valid filter needs of a value beyond its text: its fields by all their names, and perhaps their times. */
export function valueNeedsOf(filter: string): 'fields' | 'times' | null {
  const { condition } = splitFilter(filter)
  return condition === '' ? null : compileFilterExpression(condition, true).valueNeeds
}

/** How a valid filter is understood, as a sentence. */
export function describeFilter(filter: string): string {
  const { text, condition } = splitFilter(filter)
  const pairs = hasFieldPairs(text) ? ', or these JSON fields at any depth' : ''
  const names = condition === '' ? null : compileFilterExpression(condition, true).names.join(', ') || 'no field'
  const parts = [text && `the text “${text}”${pairs}`, names && `a condition on ${names}`]
  return `Understood as ${parts.filter(Boolean).join(', and ')}.`
}

/** Only the records can tell whether `status = failed` compares two fields, or lacks quotes. */
export class BareWords {
  #missing: readonly (readonly [word: BareWord, isField: Filter])[]

  constructor(filter: string) {
    const { condition } = splitFilter(filter)
    const words = condition === '' ? [] : compileFilterExpression(condition, true).bareWords
    this.#missing = words.map((word) => [word, compileCondition(`${word.field} is not null`)])
  }

  /** The words that no record has had as a field so far. */
  get missing(): BareWord[] {
    return this.#missing.map(([word]) => word)
  }

  observe(record: CandidateRecord): void {
    if (this.#missing.length > 0) this.#missing = this.#missing.filter(([, isField]) => !isField(record))
  }
}

function compileCondition(condition: string): Filter {
  if (/==|&&/.test(withoutStrings(condition))) {
    throw new FilterError("A filter is an SQL condition. For example: status = 'failed' and total > 1000")
  }
  const { read, needles, isExact } = compileFilterExpression(condition, true)
  const fields = new Fields(isExact)
  const bytes = needles.map((needle) => Buffer.from(needle))
  return (record) => {
    const { value, sqlValue } = record
    // A JSON escape may hide the substring.
    if (
      sqlValue === undefined &&
      bytes.length > 0 &&
      (value === null || bytes.some((byte) => !value.includes(byte))) &&
      !value?.includes(0x5c)
    ) {
      return false
    }
    fields.set(record, sqlValue)
    return read(fields) === true
  }
}
