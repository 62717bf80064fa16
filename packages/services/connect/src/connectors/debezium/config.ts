/** The settings of all connectors that follow the log of a database. */
import { Pattern } from '@ottla/base/pattern'
import { boolean, type ConfigKey, int, list, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'

export interface CaptureConfig {
  readonly 'topic.prefix': string
  readonly 'table.include.list': readonly string[]
  readonly 'table.exclude.list': readonly string[]
  readonly 'column.include.list': readonly string[]
  readonly 'column.exclude.list': readonly string[]
  readonly 'snapshot.fetch.size': number
  readonly 'tombstones.on.delete': boolean
  readonly 'decimal.handling.mode': string
  readonly 'time.precision.mode': string
}

export const patterns = (what: string): ConfigKey<readonly string[]> =>
  list(`Patterns for the names of ${what}. A pattern must match the whole name.`, {
    default: [],
    check: (all: readonly string[]) => all.map(problemOfPattern).find((problem) => problem !== null) ?? null,
  })

export const captureConfig: ConfigDefOf<CaptureConfig> = {
  'topic.prefix': string('The first part of the names of all topics.'),
  'table.include.list': patterns('tables to read, such as `public.orders`'),
  'table.exclude.list': patterns('tables to leave out'),
  'column.include.list': patterns('columns to read, such as `public.orders.id`'),
  'column.exclude.list': patterns('columns to leave out'),
  'snapshot.fetch.size': int('The number of rows that are read at once.', {
    default: 10_240,
    check: (rows: number) => (rows > 0 ? null : 'Value must be at least 1'),
  }),
  'tombstones.on.delete': boolean(
    'Whether a record without a value follows each deletion, so that compaction removes the row.',
    { default: true },
  ),
  'decimal.handling.mode': string('Decimals as exact numbers, as strings, or as double, which loses digits.', {
    default: 'precise',
    oneOf: ['precise', 'string', 'double'],
  }),
  'time.precision.mode': string('Times with the types of Debezium, or with those of Kafka Connect.', {
    default: 'adaptive',
    oneOf: ['adaptive', 'adaptive_time_microseconds', 'connect'],
  }),
}

/** `kinds` are the beginnings of the settings `X.include.list` and `X.exclude.list`. */
export function problemsOfLists(
  config: Readonly<Record<string, unknown>>,
  kinds: readonly string[],
): Readonly<Record<string, string>> {
  const isSet = (name: string): boolean => (config[name] as readonly string[]).length > 0
  const wrong = kinds.filter((kind) => isSet(`${kind}.include.list`) && isSet(`${kind}.exclude.list`))
  return Object.fromEntries(
    wrong.map((kind) => [`${kind}.exclude.list`, `Set either ${kind}.include.list or ${kind}.exclude.list`]),
  )
}

function problemOfPattern(pattern: string): string | null {
  try {
    patternOf(pattern)
    return null
  } catch (error) {
    return `${pattern} is not a pattern: ${(error as Error).message}`
  }
}

export function patternOf(pattern: string): Pattern {
  return Pattern.ofConfig(pattern, { ignoreCase: true })
}
