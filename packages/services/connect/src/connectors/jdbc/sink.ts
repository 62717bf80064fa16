/** Writes records into tables. Accepts the settings of Confluent's JDBC sink. */
import { type Connector, type SinkRecord, sinkConnector } from '../../connector.ts'
import { findField, LogicalType, timestampSchema } from '../../data/schema.ts'
import { DataError } from '../../errors.ts'
import { floorDiv, parseEpochMicros } from '../debezium/times.ts'
import { SqlType } from './database.ts'
import { plainCell } from './debezium-types.ts'
import { otherSinkSettings } from './other-settings.ts'
import { type SinkConfig, sinkConfig, validateSinkConfig } from './sink-config.ts'
import { type Cell, cellsOf, keyCellsOf, type SinkRow, withValue } from './sink-row.ts'
import { openSink } from './sink-task.ts'
import { DatabaseZone } from './times.ts'

export const jdbcSink: Connector = sinkConnector({
  class: 'io.confluent.connect.jdbc.JdbcSinkConnector',
  aliases: ['io.aiven.connect.jdbc.JdbcSinkConnector'],
  version: '1.0.0',
  config: sinkConfig,
  otherSettings: otherSinkSettings,
  validate: validateSinkConfig,
  open: (context) => {
    const { config } = context
    const zone = new DatabaseZone(config['db.timezone'])
    const plan = {
      connection: config,
      mode: config['insert.mode'],
      hasOffsetKeys: config['pk.mode'] === 'kafka',
      batchSize: config['batch.size'],
      mayCreate: config['auto.create'],
      mayEvolve: config['auto.evolve'],
      isReplica: config['ottla.replica'],
      mayRound: config['ottla.allow.rounding'],
      remedies: { create: 'auto.create=true', evolve: 'auto.evolve=true' },
      isQuoted: config['quote.sql.identifiers'] === 'always' && config['sql.quote.identifiers'],
      zone,
      rowOf: (record: SinkRecord) => rowOf(config, zone, record),
      tableOf: (topic: string) => tableNameOf(config, topic),
    }
    return openSink(plan, context)
  },
})

function rowOf(config: SinkConfig, zone: DatabaseZone, given: SinkRecord): SinkRow {
  const { 'string.output.value.column.name': column, 'fields.whitelist': includedFields } = config
  if (given.value === null && !config['delete.enabled']) {
    throw new DataError(
      'cannot write the row: the record has no value. Set delete.enabled=true to treat it as a delete',
    )
  }
  const isWrapped = column !== null && typeof given.value === 'string'
  const valueSchema = {
    type: 'struct',
    fields: [{ name: column!, schema: { type: 'string', optional: true } }],
  } as const
  const record = isWrapped ? { ...given, value: { [column]: given.value }, valueSchema } : given
  const usesDefaults = config['replace.null.with.default']
  const converted = (cell: Cell): Cell => withTime(config, zone, config['ottla.replica'] ? plainCell(cell) : cell)
  const rule = { mode: config['pk.mode'], names: config['pk.fields'], prefix: 'pk', usesDefaults }
  const keys = keyCellsOf(rule, record).map((cell) => withColumnScale(converted(cell), record))
  const row = {
    table: tableNameOf(config, record.topic),
    keys,
    hasNullableKey:
      config['ottla.replica'] && keys.some(({ schema, value }) => value === null || schema?.optional === true),
    nonKeyCells: null,
  }
  if (record.value === null) return row
  const cells = cellsOf(record.value, record.valueSchema, 'the value', usesDefaults)
  return withValue(
    row,
    cells.filter((cell) => includedFields.length === 0 || includedFields.includes(cell.column)).map(converted),
    record.value,
    includedFields,
  )
}

/** A captured key has a variable scale, for which MySQL has no type. The value declares the column's real scale. */
function withColumnScale(key: Cell, { valueSchema }: SinkRecord): Cell {
  if (key.schema?.name !== SqlType.decimal || valueSchema === null) return key
  const declared = findField(valueSchema, key.column)?.schema
  return declared?.name === LogicalType.decimal
    ? { ...key, schema: { ...declared, optional: key.schema.optional === true } }
    : key
}

function tableNameOf(config: SinkConfig, topic: string): string {
  const mapped = config['topics.to.tables.mapping'].find((entry) => entry.startsWith(`${topic}:`))
  if (mapped !== undefined) return mapped.slice(topic.length + 1).trim()
  const name = config['table.name.format'].replaceAll('${topic}', topic)
  return config['table.name.normalize'] ? name.replaceAll(/\W/g, '_') : name
}

function withTime(config: SinkConfig, zone: DatabaseZone, cell: Cell): Cell {
  const { column, schema, value } = cell
  if (config['timestamp.fields.list'].includes(column) && !(value instanceof Date)) {
    const exact = { ...cell, schema: { ...timestampSchema, name: SqlType.timestamp, optional: true } }
    return value === null ? exact : { ...exact, instant: parseInstant(config, cell) }
  }
  if (schema?.name !== LogicalType.date || !(value instanceof Date) || config['date.timezone'] === 'utc') return cell
  return { ...cell, value: new Date(Number(zone.local(BigInt(value.getTime()) * 1000n) / 1000n)) }
}

/** Parses an epoch number, or an ISO 8601 time in UTC. */
function parseInstant(config: SinkConfig, { value }: Cell): bigint {
  const text = String(value)
  if (!/^-?\d+$/.test(text)) {
    return parseEpochMicros(
      text
        .replace('T', ' ')
        .replace(/Z$/, '')
        .replace(/(\.\d{6})\d+/, '$1'),
    )
  }
  return floorDiv(BigInt(text), config['timestamp.precision.mode'] === 'nanoseconds' ? 1000n : 1n)
}
