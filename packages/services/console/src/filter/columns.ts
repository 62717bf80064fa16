/** Extracts record fields as columns. Paths such as `customer.city` use the filter syntax. */
import { jsonNumber } from '@ottla/base'
import { compileFilterExpression } from './expression.ts'
import { type CandidateRecord, Fields } from './fields.ts'
import { MAX_DECODED_SIZE, TooLargeError } from './too-large.ts'

/** Returns the fields of a record as strings. null if the record does not have the field. Throws `TooLargeError`. */
export type Columns = (record: CandidateRecord) => readonly (string | null)[]

/** Throws a FilterError. */
export function compileColumns(columns: readonly string[]): Columns {
  const expressions = columns.map((column) => compileFilterExpression(column, false))
  const fields = new Fields(true)
  return (record) => {
    fields.set(record)
    let characters = 0
    return expressions.map(({ read }) => {
      const text = textOf(read(fields))
      // Many columns can name the same large field.
      characters += text?.length ?? 0
      if (characters > MAX_DECODED_SIZE) throw new TooLargeError()
      return text
    })
  }
}

function textOf(value: unknown): string | null {
  if (value === undefined || value === null) return null
  if (typeof value === 'string') return value
  if (typeof value === 'bigint') return String(value)
  return JSON.stringify(value, (_, inner: unknown) => (typeof inner === 'bigint' ? jsonNumber(String(inner)) : inner))
}
