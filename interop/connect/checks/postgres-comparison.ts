// Each type of PostgreSQL in each handling mode, and the other settings.
import type { Postgres } from '../servers/postgres.ts'
import { KNOWN_DIFFERENCES } from './postgres-differences.ts'
import * as settings from './postgres-settings.ts'
import * as values from './postgres-values.ts'
import type { Comparison, Run } from './same-values.ts'

const MODES: Readonly<Record<string, Run['settings']>> = {
  plain: {},
  strings: {
    'decimal.handling.mode': 'string',
    'binary.handling.mode': 'hex',
    'hstore.handling.mode': 'map',
    'interval.handling.mode': 'string',
    'time.precision.mode': 'isostring',
    'include.unknown.datatypes': 'true',
  },
  connect: { 'decimal.handling.mode': 'double', 'binary.handling.mode': 'base64', 'time.precision.mode': 'connect' },
  // In this mode, Debezium fails at a deleted row with a required timestamp.
  nanos: {
    'binary.handling.mode': 'base64-url-safe',
    'time.precision.mode': 'nanoseconds',
    'table.exclude.list': 'public.required',
  },
  micros: { 'time.precision.mode': 'microseconds', 'money.fraction.digits': '3' },
  types: { 'time.precision.mode': 'adaptive_time_microseconds', 'column.propagate.source.type': '.*' },
}

const RUNS: readonly Run[] = [
  ...Object.entries(MODES).map(([name, mode]) => ({
    name,
    // This is Debezium's default. Ottla's stops the task for most values that a schema cannot hold.
    settings: { ...mode, 'event.converting.failure.handling.mode': 'warn', 'schema.include.list': 'public' },
    topics: values.TABLES.map((table) => `public.${table}`).filter((table) => table !== mode['table.exclude.list']),
  })),
  ...settings.RUNS,
]

export function postgresComparison(postgres: Postgres): Comparison {
  return {
    sql: postgres.sql,
    jars: 'debezium-3.7.1',
    before: values.BEFORE + settings.BEFORE,
    changes: [values.CHANGES, ...settings.CHANGES],
    last: values.LAST,
    followers: `SELECT count(*) FROM pg_stat_replication WHERE state IN ('streaming', 'catchup')`,
    runs: RUNS,
    settings: (name) => ({
      ...postgres.changes,
      'slot.name': name,
      'publication.name': name,
      'ottla.reselect.columns': 'false',
    }),
    known: KNOWN_DIFFERENCES,
  }
}
