import type { Cursor } from './cursor.ts'
import { duration } from './durations.ts'
import type { WindowClause } from './syntax.ts'

const EXAMPLE = 'window tumbling (1 minute), window hopping (1 hour, advance by 5 minutes), window session (30 minutes)'
/** Late records count for a day, unless the query says something else. */
const GRACE_MS = 86_400_000

/** Reads what follows the word `window`. */
export function window(cursor: Cursor): WindowClause {
  const type = (['tumbling', 'hopping', 'session'] as const).find((one) => cursor.accept(one))
  if (type === undefined) return cursor.fail('tumbling, hopping or session', EXAMPLE)
  cursor.expect('(', EXAMPLE)
  cursor.accept('size')
  const sizeMs = duration(cursor, EXAMPLE)
  let advanceMs = sizeMs
  let graceMs = GRACE_MS
  if (type === 'hopping') {
    cursor.expect(',', EXAMPLE)
    if (!cursor.accept('advance', 'by')) cursor.fail('"advance by"', EXAMPLE)
    advanceMs = duration(cursor, EXAMPLE)
  }
  if (cursor.accept(',')) {
    cursor.expect('grace', 'window tumbling (1 minute, grace 10 seconds)')
    cursor.accept('period')
    graceMs = duration(cursor, 'window tumbling (1 minute, grace 10 seconds)')
  }
  cursor.expect(')', EXAMPLE)
  return { type, sizeMs, advanceMs, graceMs }
}
