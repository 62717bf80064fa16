/** Ways to show the result of a query. */
import { type JsonObject, jsonText, type Progress, type Query, type View } from '@ottla/sql'
import { pluralize } from '../client/print.ts'
import { writeOut } from '../client/read-range.ts'
import { RowPrinter } from './row-printer.ts'

type Write = (rows: readonly JsonObject[]) => Promise<void>

/** Prints rows one below the other, as a table or as lines of JSON. */
export function rowWriter(isTable: boolean): Write {
  const printer = new RowPrinter()
  const text = (rows: readonly JsonObject[]): string =>
    isTable ? printer.lines(rows) : rows.map((row) => `${jsonText(row)}\n`).join('')
  return async (rows) => {
    if (rows.length > 0) await writeOut(Buffer.from(text(rows)))
  }
}

/** First prints the results of all existing records, and then each change. */
export function changelogView(write: Write, { table }: Query): Pick<View, 'add' | 'caughtUp'> {
  return {
    add: async (rows, isCaughtUp) => {
      if (table === null || isCaughtUp) await write(rows)
    },
    caughtUp: async () => {
      if (table !== null) await write(table.rows())
    },
  }
}

/** Describes why a query has no rows. */
export function describeEmptyResult({ topic, records, existing }: Progress): string {
  if (existing === 0) return `${topic} has no records`
  return records === 0
    ? `${topic} has no records since then`
    : `none of ${pluralize(records, 'record')} of ${topic} matches`
}
