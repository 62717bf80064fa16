/** Writes the change events of Debezium, or plain rows, into tables. Accepts the settings of Debezium's JDBC sink. */
import { boolean, int, list, password, string } from '../../config/key.ts'
import type { Config } from '../../config/read.ts'
import { type Connector, type SinkRecord, sinkConnector } from '../../connector.ts'
import { findField } from '../../data/schema.ts'
import { type Fields, requireFields } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import { DEFAULT_PLACEHOLDER, placeholderTest } from '../../transforms/debezium/unavailable.ts'
import { modeSetting } from '../debezium/config.ts'
import { connectionConfig, validateUrl } from './database.ts'
import { plainCell } from './debezium-types.ts'
import { otherDebeziumSinkSettings } from './other-settings.ts'
import { sinkConfig } from './sink-config.ts'
import { type Cell, cellsOf, keyCellsOf, type SinkRow, withValue } from './sink-row.ts'
import { openSink } from './sink-task.ts'
import { DatabaseZone, timeZoneSetting } from './times.ts'

const isUnavailable = placeholderTest(DEFAULT_PLACEHOLDER)

const fieldListSetting = (what: string) => list(`The fields ${what}, as \`FIELD\` or \`TOPIC:FIELD\`.`, { default: [] })

const configDefinition = {
  'connection.url': connectionConfig['connection.url'],
  'connection.username': connectionConfig['connection.user'],
  'connection.password': password("The user's password.", { default: null }),
  'insert.mode': modeSetting(sinkConfig['insert.mode'].doc, ['insert', 'upsert', 'update']),
  'primary.key.mode': modeSetting(sinkConfig['pk.mode'].doc, [
    'none',
    'kafka',
    'record_key',
    'record_value',
    'record_header',
  ]),
  'primary.key.fields': sinkConfig['pk.fields'],
  'delete.enabled': boolean('Whether a deletion or a tombstone deletes its row. Otherwise it is skipped.', {
    default: false,
  }),
  'truncate.enabled': boolean('Whether a truncation deletes all rows. Otherwise it is skipped.', { default: false }),
  'schema.evolution': modeSetting('basic creates missing tables and columns.', ['none', 'basic']),
  'collection.name.format': string(
    'The table name. `${topic}` expands to the topic name with dots replaced by `_`, and `${source.table}` to that field of the event.',
    { default: '${topic}' },
  ),
  'table.name.format': string('The legacy name of collection.name.format.', { default: null }),
  'field.include.list': fieldListSetting('to store'),
  'field.exclude.list': fieldListSetting('to exclude'),
  'quote.identifiers': boolean('Whether names keep their case in PostgreSQL.', { default: false }),
  'use.time.zone': timeZoneSetting('The time zone used to write timestamps to columns without a time zone.'),
  'database.time_zone': timeZoneSetting('The legacy name of use.time.zone.'),
  'batch.size': { ...sinkConfig['batch.size'], default: 500 },
  'ottla.allow.rounding': sinkConfig['ottla.allow.rounding'],
  'flush.max.retries': connectionConfig['max.retries'],
  'flush.retry.delay.ms': int(connectionConfig['retry.backoff.ms'].doc, { default: 1000 }),
}

type SinkConfig = Config<typeof configDefinition>

export const debeziumJdbcSink: Connector = sinkConnector({
  class: 'io.debezium.connector.jdbc.JdbcSinkConnector',
  version: '1.0.0',
  config: configDefinition,
  otherSettings: otherDebeziumSinkSettings,
  validate: validateConfig,
  open: (context) => {
    const { config } = context
    const isEvolved = config['schema.evolution'] === 'basic'
    const plan = {
      connection: {
        ...config,
        'connection.user': config['connection.username'],
        'max.retries': config['flush.max.retries'],
        'retry.backoff.ms': config['flush.retry.delay.ms'],
      },
      mode: config['insert.mode'],
      hasOffsetKeys: config['primary.key.mode'] === 'kafka',
      batchSize: config['batch.size'],
      mayCreate: isEvolved,
      mayEvolve: isEvolved,
      isReplica: false,
      mayRound: config['ottla.allow.rounding'],
      remedies: { create: 'schema.evolution=basic', evolve: 'schema.evolution=basic' },
      isQuoted: config['quote.identifiers'],
      zone: new DatabaseZone(
        config['use.time.zone'] === 'UTC' ? config['database.time_zone'] : config['use.time.zone'],
      ),
      rowOf: (record: SinkRecord) => rowOf(config, record),
    }
    return openSink(plan, context)
  },
})

function validateConfig(config: SinkConfig): Readonly<Record<string, string>> {
  const { 'primary.key.mode': keys, 'primary.key.fields': names } = config
  const problems: Record<string, string> = {}
  const url = validateUrl(config['connection.url'])
  if (url !== null) problems['connection.url'] = url
  if (config['delete.enabled'] && keys !== 'record_key') {
    problems['delete.enabled'] = 'Needs primary.key.mode=record_key'
  }
  if (config['insert.mode'] !== 'insert' && keys === 'none') {
    problems['primary.key.mode'] = `insert.mode=${config['insert.mode']} requires a primary key`
  }
  if (keys === 'kafka' && names.length !== 0 && names.length !== 3) {
    problems['primary.key.fields'] = 'Must name three columns: for topic, partition and offset'
  }
  if (config['field.include.list'].length > 0 && config['field.exclude.list'].length > 0) {
    problems['field.exclude.list'] = 'Set either field.include.list or field.exclude.list'
  }
  return problems
}

function rowOf(config: SinkConfig, given: SinkRecord): SinkRow | null {
  const event = changeEventOf(given)
  const format = config['table.name.format'] ?? config['collection.name.format']
  // A tombstone does not name its table, and the deletion before it has removed the row.
  if (given.value === null && format.includes('${source.')) return null
  const table = tableNameOf(format, given.topic, event)
  if (event?.['op'] === 't') {
    return config['truncate.enabled'] ? { table, keys: [], nonKeyCells: null, isTruncation: true } : null
  }
  const record =
    event === null
      ? given
      : { ...given, value: event['after'] ?? null, valueSchema: findField(given.valueSchema!, 'after')!.schema }
  if (record.value === null && !config['delete.enabled']) return null
  const rule = {
    mode: config['primary.key.mode'],
    names: config['primary.key.fields'],
    prefix: 'primary.key',
    usesDefaults: false,
  }
  const row = { table, keys: keyCellsOf(rule, record).map(plainCell), nonKeyCells: null }
  if (record.value === null) return row
  const cells = cellsOf(record.value, record.valueSchema, 'the value', false)
  // Columns with the unavailable-value placeholder keep their current value.
  const kept = cells.filter((cell) => isIncluded(config, record.topic, cell) && !isUnavailable(cell.schema, cell.value))
  return withValue(row, kept.map(plainCell), record.value, config['field.include.list'])
}

/** null if the record is a plain row or a tombstone. */
function changeEventOf({ value, valueSchema }: SinkRecord): Fields | null {
  if (value === null) return null
  if (valueSchema === null) {
    throw new DataError(
      'the record value has no schema, so its times and decimals cannot be read. Use a converter with schemas',
    )
  }
  const name = valueSchema.name ?? ''
  if (/^io\.debezium\..*(?:SchemaChangeValue|MessageValue|Heartbeat)$|CloudEvents\.Envelope$/.test(name)) {
    throw new DataError(`the record value is a ${name}, not a row change event. Exclude its topic`)
  }
  const isEvent = ['before', 'after', 'source', 'op'].every((field) => findField(valueSchema, field) !== undefined)
  return isEvent ? requireFields(value, 'a change event') : null
}

function tableNameOf(format: string, topic: string, event: Fields | null): string {
  return format.replaceAll(/\$\{(?:topic|source\.(\w+))\}/g, (all, field: string | undefined) => {
    if (field === undefined) return topic.replaceAll('.', '_')
    const value = (event?.['source'] as Fields | undefined)?.[field]
    if (typeof value !== 'string') {
      throw new DataError(`cannot resolve ${all} in the table name: the record has no such string field`)
    }
    return value
  })
}

function isIncluded(config: SinkConfig, topic: string, { column }: Cell): boolean {
  const ofTopic = (entries: readonly string[]): string[] =>
    entries.flatMap((entry) =>
      entry.startsWith(`${topic}:`) ? entry.slice(topic.length + 1) : entry.includes(':') ? [] : entry,
    )
  const included = ofTopic(config['field.include.list'])
  return (included.length === 0 || included.includes(column)) && !ofTopic(config['field.exclude.list']).includes(column)
}
