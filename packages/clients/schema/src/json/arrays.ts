import type { Problem } from '../format.ts'
import { itemsOf } from './content.ts'
import { type Compare, limits, requireUnchanged } from './limits.ts'
import type { TypedView } from './view.ts'

export function arrayProblems(reader: TypedView, writer: TypedView, path: string, compare: Compare): Problem[] {
  const [now, old] = [itemsOf(reader), itemsOf(writer)]
  const length = Math.max(now.first.length, old.first.length)
  const found = Array.from({ length }, (_, at) =>
    compare(now.first[at] ?? now.rest, old.first[at] ?? old.rest, `${path}/items/${at}`),
  )
  return [
    ...found.flat(),
    ...compare(now.rest, old.rest, `${path}/items`),
    ...limits(reader, writer, path, 'Items'),
    ...requireUnchanged(reader, writer, path, 'uniqueItems'),
    ...requireUnchanged(reader, writer, path, 'contains'),
    ...limits(reader, writer, path, 'Contains'),
  ]
}
