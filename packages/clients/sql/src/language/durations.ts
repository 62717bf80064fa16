import type { Cursor } from './cursor.ts'

const MS_PER_UNIT: ReadonlyMap<string, number> = new Map([
  ['millisecond', 1],
  ['second', 1000],
  ['minute', 60_000],
  ['hour', 3_600_000],
  ['day', 86_400_000],
  ['week', 604_800_000],
])

/** The length of a unit in ms. Also accepts the plural. Undefined if it is not a unit. */
export function unitMs(word: string): number | undefined {
  return MS_PER_UNIT.get(word.toLowerCase().replace(/s$/, ''))
}

/** Parses a time span such as `5 minutes`, in ms. */
export function parseDuration(cursor: Cursor, example: string): number {
  cursor.accept('interval')
  if (cursor.next.type === 'text') {
    const [, count, unit] = /^\s*([\d.]+)\s*(\w+)\s*$/.exec(cursor.next.text) ?? []
    const ms = unitMs(unit ?? '')
    if (ms === undefined) return cursor.fail('a time span', example)
    cursor.take()
    return Number(count) * ms
  }
  const count = cursor.number('a time span', example)
  const ms = cursor.next.type === 'word' ? unitMs(cursor.next.text) : undefined
  if (ms === undefined) return cursor.fail('a unit of time', example)
  cursor.take()
  return count * ms
}
