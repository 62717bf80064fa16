import type { Cursor } from './cursor.ts'
import { duration } from './durations.ts'
import type { WindowClause } from './syntax.ts'

const EXAMPLE = 'window tumbling (1 minute), window hopping (1 hour, advance by 5 minutes), window session (30 minutes)'
/** As in ksqlDB, late records count until a day after the start of their window, unless the query has a grace. */
const DAY_MS = 86_400_000

/** Reads what follows the word `window`. */
export function window(cursor: Cursor): WindowClause {
  // ksqlDB allows a name, which has no effect.
  if (cursor.next.type === 'word' && !cursor.sees('(', 1) && cursor.sees('(', 2)) cursor.take()
  const type = (['tumbling', 'hopping', 'session'] as const).find((one) => cursor.accept(one))
  if (type === undefined) return cursor.fail('tumbling, hopping or session', EXAMPLE)
  cursor.expect('(', EXAMPLE)
  cursor.accept('size')
  const sizeMs = duration(cursor, EXAMPLE)
  let advanceMs = sizeMs
  let graceMs = Math.max(0, DAY_MS - sizeMs)
  let retentionMs: number | null = null
  if (type === 'hopping') {
    cursor.expect(',', EXAMPLE)
    if (!cursor.accept('advance', 'by')) cursor.fail('"advance by"', EXAMPLE)
    advanceMs = duration(cursor, EXAMPLE)
  }
  if (cursor.accept(',', 'retention')) retentionMs = duration(cursor, 'window tumbling (1 hour, retention 7 days)')
  if (cursor.accept(',')) {
    cursor.expect('grace', 'window tumbling (1 minute, grace 10 seconds)')
    cursor.accept('period')
    graceMs = duration(cursor, 'window tumbling (1 minute, grace 10 seconds)')
  }
  cursor.expect(')', EXAMPLE)
  return { type, sizeMs, advanceMs, graceMs, retentionMs }
}
