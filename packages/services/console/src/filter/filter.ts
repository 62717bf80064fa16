/** Decides which records a search shows. */
import { compileFilterExpression, FilterError } from './expression.ts'
import { type CandidateRecord, Fields } from './fields.ts'
import { splitFilter, withoutStrings } from './syntax.ts'
import { substringFilter } from './text.ts'

export type Filter = (record: CandidateRecord) => boolean

/** Throws FilterError for an invalid condition. */
export function compileFilter(filter: string): Filter {
  const { text, condition } = splitFilter(filter)
  const containsText = text === '' ? () => true : substringFilter(text)
  if (condition === '') return containsText
  const matchesCondition = compileCondition(condition)
  return (record) => containsText(record) && matchesCondition(record)
}

function compileCondition(condition: string): Filter {
  if (/==|&&/.test(withoutStrings(condition))) {
    throw new FilterError("A filter is an SQL condition. For example: status = 'failed' and total > 1000")
  }
  const { read, needles, isExact } = compileFilterExpression(condition, true)
  const fields = new Fields(isExact)
  const bytes = needles.map((needle) => Buffer.from(needle))
  return (record) => {
    const { value } = record
    // A JSON escape may hide the substring.
    if (bytes.length > 0 && (value === null || bytes.some((byte) => !value.includes(byte))) && !value?.includes(0x5c)) {
      return false
    }
    fields.set(record)
    return read(fields) === true
  }
}
