import type { Problem } from '../format.ts'
import { itemsOf } from './content.ts'
import { type Compare, minMaxProblems, requireUnchanged } from './limits.ts'
import type { TypedView } from './view.ts'

export function arrayProblems(reader: TypedView, writer: TypedView, path: string, compare: Compare): Problem[] {
  const [readerItems, writerItems] = [itemsOf(reader), itemsOf(writer)]
  const length = Math.max(readerItems.first.length, writerItems.first.length)
  const found = Array.from({ length }, (_, index) =>
    compare(
      readerItems.first[index] ?? readerItems.rest,
      writerItems.first[index] ?? writerItems.rest,
      `${path}/items/${index}`,
    ),
  )
  return [
    ...found.flat(),
    ...compare(readerItems.rest, writerItems.rest, `${path}/items`),
    ...minMaxProblems(reader, writer, path, 'Items'),
    ...requireUnchanged(reader, writer, path, 'uniqueItems'),
    ...requireUnchanged(reader, writer, path, 'contains'),
    ...minMaxProblems(reader, writer, path, 'Contains'),
  ]
}
