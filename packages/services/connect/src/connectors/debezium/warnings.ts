/** Warns where Debezium's behaviour, which its configurations keep, loses or changes data. */
import type { CaptureContext } from './config.ts'
import { createNameMatcher } from './patterns.ts'

const MAX_LISTED_NAMES = 5

/** A warning about `names`, or none if there are no names. */
export function warningAbout(names: readonly string[], message: (list: string) => string): readonly string[] {
  if (names.length === 0) return []
  const rest = names.length - MAX_LISTED_NAMES
  return [message(names.slice(0, MAX_LISTED_NAMES).join(', ') + (rest > 0 ? ` and ${rest} more` : ''))]
}

/** `tables` are the qualified names of the captured tables. */
export function missingTableWarnings({ config }: CaptureContext, tables: readonly string[]): readonly string[] {
  return warningAbout(
    config['table.include.list'].filter((pattern) => !tables.some(createNameMatcher([pattern]))),
    (list) =>
      `no table matches ${list} in table.include.list. If a table was renamed, its topic is no longer updated: capture it under its new name`,
  )
}

export function dataLossWarnings({ config }: CaptureContext): readonly string[] {
  if (config['ottla.table.mode']) return []
  const unsent = config['skipped.operations'].includes('t') ? 'TRUNCATE and migrations' : 'migrations'
  return [
    `${unsent} such as ADD COLUMN with a default change rows without sending them. Set ottla.table.mode=true if consumers keep a copy of the tables`,
  ]
}
