/** Decides which records a search shows. */
import { checked, FilterError } from './expression.ts'
import { type Candidate, Fields } from './fields.ts'
import { containing } from './text.ts'
import { partsOf, withoutStrings } from './wording.ts'

export type Filter = (record: Candidate) => boolean

/** Throws FilterError for an invalid condition. */
export function filterOf(filter: string): Filter {
  const { text, condition } = partsOf(filter)
  const has = text === '' ? () => true : containing(text)
  if (condition === '') return has
  const fits = fitting(condition)
  return (record) => has(record) && fits(record)
}

function fitting(condition: string): Filter {
  if (/==|&&/.test(withoutStrings(condition)))
    throw new FilterError("A filter is a condition of SQL. Write for example: status = 'failed' and total > 1000")
  const { read, needles, isExact } = checked(condition, true)
  const fields = new Fields(isExact)
  const bytes = needles.map((needle) => Buffer.from(needle))
  return (record) => {
    const { value } = record
    // A JSON escape may hide the substring.
    if (bytes.length > 0 && (value === null || bytes.some((one) => !value.includes(one))) && !value?.includes(0x5c)) {
      return false
    }
    fields.set(record)
    return read(fields) === true
  }
}
