/** Fields of the values that the list shows as columns. */
import { queryParam, withQuery } from '../../state/route.ts'

export function chosenColumns(): string[] {
  return queryParam('columns').split(',').filter(Boolean)
}

/** The current URL with this column toggled. */
export function withColumn(path: string): string {
  const now = chosenColumns()
  const next = now.includes(path) ? now.filter((column) => column !== path) : [...now, path]
  return withQuery({ columns: next.join(',') })
}
