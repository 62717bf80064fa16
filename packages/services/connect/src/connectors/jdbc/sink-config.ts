import { boolean, int, list, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { type ConnectionConfig, connectionConfig, problemOfUrl } from './database.ts'

export interface SinkConfig extends ConnectionConfig {
  readonly 'insert.mode': string
  readonly 'pk.mode': string
  readonly 'pk.fields': readonly string[]
  readonly 'fields.whitelist': readonly string[]
  readonly 'table.name.format': string
  readonly 'auto.create': boolean
  readonly 'auto.evolve': boolean
  readonly 'delete.enabled': boolean
  readonly 'batch.size': number
}

export const sinkConfig: ConfigDefOf<SinkConfig> = {
  ...connectionConfig,
  'insert.mode': string('`upsert` replaces rows with the same key. `update` changes only rows that exist.', {
    default: 'insert',
    oneOf: ['insert', 'upsert', 'update'],
  }),
  'pk.mode': string('The source of the primary key. `kafka`: topic, partition and offset.', {
    default: 'none',
    oneOf: ['none', 'kafka', 'record_key', 'record_value'],
  }),
  'pk.fields': list('The columns of the primary key. Default: all fields of the key or value.', { default: [] }),
  'fields.whitelist': list('The fields of the value to store. Default: all.', { default: [] }),
  'table.name.format': string('The name of the table. It may contain `${topic}`.', { default: '${topic}' }),
  'auto.create': boolean('Whether to create missing tables.', { default: false }),
  'auto.evolve': boolean('Whether to add missing columns.', { default: false }),
  'delete.enabled': boolean('Whether a record without a value deletes its row.', { default: false }),
  'batch.size': int('The largest number of records in a transaction.', {
    default: 3000,
    check: (size: number) => (size > 0 ? null : 'Value must be at least 1'),
  }),
}

/** Settings that do not fit each other. */
export function problemsOf(config: SinkConfig): Readonly<Record<string, string>> {
  const { 'pk.mode': keys, 'pk.fields': names } = config
  const problems: Record<string, string> = {}
  const url = problemOfUrl(config['connection.url'])
  if (url !== null) problems['connection.url'] = url
  if (config['delete.enabled'] && keys !== 'record_key') problems['delete.enabled'] = 'Needs pk.mode=record_key'
  if (config['insert.mode'] !== 'insert' && keys === 'none') {
    problems['pk.mode'] = `insert.mode=${config['insert.mode']} needs a primary key`
  }
  if (keys === 'kafka' && names.length !== 0 && names.length !== 3) {
    problems['pk.fields'] = 'Must name three columns: for topic, partition and offset'
  }
  return problems
}
