import { atLeast } from '@ottla/base/config-def'
import { boolean, int, list, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { modeSetting } from '../debezium/config.ts'
import { type ConnectionConfig, connectionConfig, validateUrl } from './database.ts'
import { timeZoneSetting } from './times.ts'

export interface SinkConfig extends ConnectionConfig {
  readonly 'insert.mode': string
  readonly 'pk.mode': string
  readonly 'pk.fields': readonly string[]
  readonly 'fields.whitelist': readonly string[]
  readonly 'table.name.format': string
  readonly 'auto.create': boolean
  readonly 'auto.evolve': boolean
  readonly 'delete.enabled': boolean
  readonly 'table.name.normalize': boolean
  readonly 'topics.to.tables.mapping': readonly string[]
  readonly 'quote.sql.identifiers': string
  readonly 'sql.quote.identifiers': boolean
  readonly 'replace.null.with.default': boolean
  readonly 'string.output.value.column.name': string | null
  readonly 'db.timezone': string
  readonly 'date.timezone': string
  readonly 'timestamp.fields.list': readonly string[]
  readonly 'timestamp.precision.mode': string
  readonly 'batch.size': number
  readonly 'ottla.replica': boolean
  readonly 'ottla.allow.rounding': boolean
}

export const sinkConfig: ConfigDefOf<SinkConfig> = {
  ...connectionConfig,
  'insert.mode': modeSetting('`upsert` replaces rows with the same key. `update` changes only rows that exist.', [
    'insert',
    'upsert',
    'update',
    'multi',
  ]),
  'pk.mode': modeSetting('The source of the primary key. `kafka`: topic, partition and offset.', [
    'none',
    'kafka',
    'record_key',
    'record_value',
  ]),
  'pk.fields': list('The columns of the primary key. Default: all fields of the key or value.', { default: [] }),
  'fields.whitelist': list('The fields of the value to store. Default: all.', { default: [] }),
  'table.name.format': string('The name of the table. It may contain `${topic}`.', { default: '${topic}' }),
  'auto.create': boolean('Whether to create missing tables.', { default: false }),
  'auto.evolve': boolean('Whether to add missing columns.', { default: false }),
  'delete.enabled': boolean('Whether a tombstone deletes its row.', { default: false }),
  'table.name.normalize': boolean('Whether to replace non-alphanumeric characters in table names with `_`.', {
    default: false,
  }),
  'topics.to.tables.mapping': list('Maps topics to table names, as `TOPIC:TABLE` pairs.', {
    default: [],
    check: (all: readonly string[]) => (all.every((mapping) => /^[^:]+:./.test(mapping)) ? null : 'Write TOPIC:TABLE'),
  }),
  'quote.sql.identifiers': modeSetting(
    'When to quote identifiers. With never, PostgreSQL names are folded to lowercase.',
    ['always', 'never'],
  ),
  'sql.quote.identifiers': boolean("Aiven's name for quote.sql.identifiers.", { default: true }),
  'replace.null.with.default': boolean("Whether to replace null with the field's default value.", { default: false }),
  'string.output.value.column.name': string('The column that stores record values that are plain strings.', {
    default: null,
  }),
  'db.timezone': timeZoneSetting('The time zone to assume for columns without one.'),
  'date.timezone': modeSetting(
    'With db_timezone, a date is interpreted as midnight UTC and converted to the corresponding day in db.timezone.',
    ['utc', 'db_timezone'],
  ),
  'timestamp.fields.list': list('The numeric or string fields to treat as timestamps.', { default: [] }),
  'timestamp.precision.mode': modeSetting('The unit of the numbers in timestamp.fields.list.', [
    'microseconds',
    'nanoseconds',
  ]),
  'batch.size': int('The maximum number of records in a transaction.', {
    default: 3000,
    check: atLeast(1),
  }),
  'ottla.allow.rounding': boolean(
    'Whether the database may round a number or a time to fit its column, or normalize a text key, such as `042` or `42.0` to 42. Otherwise the record fails.',
    { default: false },
  ),
  'ottla.replica': boolean(
    "Whether to keep an exact copy: converts Debezium's types, matches columns in any case, skips generated columns, and never rounds a decimal or a time. With `auto.evolve`, it widens columns.",
    { default: false },
  ),
}

/** Validates settings that depend on each other. */
export function validateSinkConfig(config: SinkConfig): Readonly<Record<string, string>> {
  const { 'pk.mode': keys, 'pk.fields': names } = config
  const problems: Record<string, string> = {}
  const url = validateUrl(config['connection.url'])
  if (url !== null) problems['connection.url'] = url
  if (config['delete.enabled'] && keys !== 'record_key') problems['delete.enabled'] = 'Needs pk.mode=record_key'
  if (config['insert.mode'].startsWith('up') && keys === 'none') {
    problems['pk.mode'] = `insert.mode=${config['insert.mode']} requires a primary key`
  }
  if (keys === 'kafka' && names.length !== 0 && names.length !== 3) {
    problems['pk.fields'] = 'Must name three columns: for topic, partition and offset'
  }
  return problems
}
