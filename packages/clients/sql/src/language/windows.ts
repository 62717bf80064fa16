import { SqlError } from '../errors.ts'
import type { Cursor } from './cursor.ts'
import { parseDuration } from './durations.ts'
import type { WindowClause } from './syntax.ts'

const EXAMPLE = 'window tumbling (1 minute), window hopping (1 hour, advance by 5 minutes), window session (30 minutes)'
/** Each window that contains a record costs one state update. */
const MAX_WINDOWS = 10_000

/** Reads what follows the word `window`. */
export function parseWindow(cursor: Cursor): WindowClause {
  const { at } = cursor.next
  // ksqlDB allows a name, which has no effect.
  if (cursor.next.type === 'word' && !cursor.isAt('(', 1) && cursor.isAt('(', 2)) cursor.take()
  const type = (['tumbling', 'hopping', 'session'] as const).find((keyword) => cursor.accept(keyword))
  if (type === undefined) return cursor.fail('tumbling, hopping or session', EXAMPLE)
  cursor.expect('(', EXAMPLE)
  cursor.accept('size')
  const sizeMs = parseDuration(cursor, EXAMPLE)
  let advanceMs = sizeMs
  let graceMs: number | null = null
  let retentionMs: number | null = null
  if (type === 'hopping') {
    cursor.expect(',', EXAMPLE)
    if (!cursor.accept('advance', 'by')) cursor.fail('"advance by"', EXAMPLE)
    advanceMs = parseDuration(cursor, EXAMPLE)
  }
  if (cursor.accept(',', 'retention')) retentionMs = parseDuration(cursor, 'window tumbling (1 hour, retention 7 days)')
  if (cursor.accept(',')) {
    cursor.expect('grace', 'window tumbling (1 minute, grace 10 seconds)')
    cursor.accept('period')
    graceMs = parseDuration(cursor, 'window tumbling (1 minute, grace 10 seconds)')
  }
  cursor.expect(')', EXAMPLE)
  if (advanceMs > 0 && sizeMs / advanceMs > MAX_WINDOWS) {
    throw new SqlError(`a record can be in at most ${MAX_WINDOWS} windows. Increase "advance by"`, at)
  }
  if (retentionMs !== null && retentionMs < sizeMs + (graceMs ?? 0)) {
    throw new SqlError('the retention must be at least the window size plus the grace period', at)
  }
  return { type, sizeMs, advanceMs, graceMs, retentionMs }
}
