/** The rows that users insert into the signal table. */
import { isFields } from '../../../data/values.ts'
import { ConfigError } from '../../../errors.ts'
import { createNameMatcher, validatePatterns } from '../patterns.ts'

export interface Signal {
  readonly id: string
  readonly type: string
  /** The signal's parameters, as JSON. */
  readonly data: string | null
}

/** The data of `execute-snapshot` and `stop-snapshot`. Tables are named as `schema.table`. */
export interface SnapshotRequest {
  readonly isEmpty: boolean
  readonly includesTable: (table: string) => boolean
  /** A condition in SQL, or an empty string. */
  readonly filterOf: (table: string) => string
  readonly surrogateKey: string
}

const SIGNAL_FIELDS = ['type', 'data-collections', 'additional-conditions', 'additional-condition', 'surrogate-key']

export function parseSnapshotRequest({ data }: Signal): SnapshotRequest {
  const fields: unknown = JSON.parse(data === null || data.trim() === '' ? '{}' : data)
  if (!isFields(fields)) throw new ConfigError('the signal data must be a JSON object')
  // A misspelled condition would copy too many rows.
  const unknown = Object.keys(fields).find((name) => !SIGNAL_FIELDS.includes(name))
  if (unknown !== undefined) {
    throw new ConfigError(`unknown signal field ${unknown}. Valid fields: ${SIGNAL_FIELDS.join(', ')}`)
  }
  if (requireString(fields['type'] ?? 'incremental', 'type').toLowerCase() !== 'incremental') {
    throw new ConfigError('only incremental snapshots are supported')
  }
  const tables = requireArray(fields['data-collections'], 'data-collections').map((pattern) =>
    createTableMatcher(pattern, 'data-collections'),
  )
  const conditions = requireArray(fields['additional-conditions'], 'additional-conditions').map((condition) => {
    const { 'data-collection': table, filter } = isFields(condition) ? condition : {}
    return { matches: createTableMatcher(table, 'data-collection'), filter: requireString(filter, 'filter') }
  })
  const common = requireString(fields['additional-condition'] ?? '', 'additional-condition')
  return {
    isEmpty: tables.length === 0,
    includesTable: (table) => tables.some((matches) => matches(table)),
    filterOf: (table) => conditions.find(({ matches }) => matches(table))?.filter ?? common,
    surrogateKey: requireString(fields['surrogate-key'] ?? '', 'surrogate-key'),
  }
}

function requireString(value: unknown, name: string): string {
  if (typeof value !== 'string') throw new ConfigError(`${name} must be a string`)
  return value.trim()
}

function requireArray(value: unknown, name: string): readonly unknown[] {
  if (!Array.isArray(value ?? [])) throw new ConfigError(`${name} must be an array`)
  return (value ?? []) as unknown[]
}

/** A pattern, or a name with quotes such as `"public"."My Table"`. */
function createTableMatcher(value: unknown, name: string): (table: string) => boolean {
  const text = requireString(value, name)
  if (/["`]/.test(text)) return (table) => table === text.replaceAll(/["`]/g, '')
  const problem = validatePatterns([text])
  if (problem !== null) throw new ConfigError(problem)
  return createNameMatcher([text])
}
