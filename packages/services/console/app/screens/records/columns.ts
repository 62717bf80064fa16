/** Fields of the values that the list shows as columns. */
import { query, withQuery } from '../../state/route.ts'

export function chosenColumns(): string[] {
  return query('columns').split(',').filter(Boolean)
}

/** This page with the column, or without it if it is shown now. */
export function withColumn(path: string): string {
  const now = chosenColumns()
  const next = now.includes(path) ? now.filter((one) => one !== path) : [...now, path]
  return withQuery({ columns: next.join(',') })
}
