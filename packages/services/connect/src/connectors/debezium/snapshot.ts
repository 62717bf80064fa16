interface Row {
  readonly table: object
}

/**
 * Says of each row where it is in the snapshot, as Debezium does. Rows of a table must have the same object `table`.
 */
export async function* marked<R extends Row>(
  pages: AsyncIterable<readonly R[]>,
): AsyncIterable<readonly { readonly row: R; readonly mark: string }[]> {
  let earlier: R | null = null
  // Only the next row shows whether this one is the last.
  let held: R | null = null
  for await (const page of pages) {
    const done: { row: R; mark: string }[] = []
    for (const next of page) {
      if (held !== null) done.push({ row: held, mark: markOf(earlier, held, next) })
      earlier = held
      held = next
    }
    yield done
  }
  if (held !== null) yield [{ row: held, mark: 'last' }]
}

function markOf(earlier: Row | null, row: Row, next: Row): string {
  if (next.table !== row.table) return 'last_in_data_collection'
  if (earlier === null) return 'first'
  return earlier.table === row.table ? 'true' : 'first_in_data_collection'
}
