/** Decides which records a search shows. */
import { type Candidate, Fields } from './fields.ts'
import { isTrue, Parser } from './parse.ts'
import { containing } from './text.ts'
import { searchedText } from './wording.ts'

export { FilterError } from './tokens.ts'

export type Filter = (record: Candidate) => boolean

/** Throws a FilterError if the text is an expression with a mistake. */
export function filterOf(filter: string): Filter {
  const text = searchedText(filter)
  if (text === '') return () => true
  return text === null ? fitting(filter.trim()) : containing(text)
}

function fitting(text: string): Filter {
  const parser = new Parser(text)
  const { read, needles } = parser.parse()
  const fields = new Fields(parser.isExact)
  const bytes = needles.map((needle) => Buffer.from(needle))
  return (record) => {
    const { value } = record
    // A backslash may hide the text.
    if (bytes.length > 0 && (value === null || bytes.some((one) => !value.includes(one))) && !value?.includes(0x5c)) {
      return false
    }
    fields.set(record)
    return isTrue(read(fields))
  }
}
