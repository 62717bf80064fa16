/** Builds the source that a `create` statement declares. */

import type { RegistryClient } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import { inferType, SCHEMA_TYPES } from '../formats/schemas.ts'
import { type Create, declaredName } from '../language/syntax.ts'
import { hasGroups } from '../plan/logical.ts'
import type { QueryPlan } from '../plan/query.ts'
import { isPseudoColumn } from '../plan/scope.ts'
import { type SqlType, structOf, typeText, widestField } from '../types/type.ts'
import { capturedTableOf, findTableTypes, withCapturedPrecision } from './captured-table.ts'
import {
  checkProperties,
  explicitTypeRequired,
  isInexact,
  parseDeduplicate,
  parseEncoding,
  parseTimestampColumn,
  parseWindowType,
  resolveEncoding,
} from './properties.ts'
import {
  type Column,
  type Encoding,
  hasRawKey,
  isDatedByCapture,
  keyColumns,
  type Source,
  valueColumns,
} from './source.ts'
import type { TopicInspector } from './topic-inspector.ts'

const HEADERS_TYPE = 'ARRAY<STRUCT<`KEY` STRING, `VALUE` BYTES>>'

/** `create stream orders (...) with (...)`. Missing columns come from the registry. */
export async function declareSource(
  create: Create,
  statement: string,
  registry: RegistryClient,
  topics: TopicInspector,
): Promise<Source> {
  const { kind, properties, isReadOnly } = create
  checkProperties(properties, 'declaration')
  const topic = properties['KAFKA_TOPIC']
  if (topic === undefined) {
    throw new SqlError("KAFKA_TOPIC is required. Example: with (kafka_topic = 'orders', value_format = 'json')")
  }
  const isDeduplicated = parseDeduplicate(properties, kind)
  if (kind === 'stream' && isDeduplicated === undefined) await refuseStreamOfRows(create, topic, registry, topics)
  const { columns, key, value, baseline } = await resolveColumns(create, topic, registry, topics)
  // A captured table can consist of its primary key alone.
  if (key.isRecord !== true && !columns.some(({ role }) => role === 'value')) {
    const reason =
      SCHEMA_TYPES[value.format] === undefined
        ? ''
        : `the registry has no ${value.format} schema for ${topic}-value, so `
    throw new SqlError(`${reason}the statement must list the value columns, for example (id int, total double)`)
  }
  if (kind === 'table' && keyColumns({ columns }).length === 0) {
    throw new SqlError('a table requires a primary key, for example (id int primary key, ...)')
  }
  const draft = {
    name: declaredName(create.name),
    kind,
    topic,
    columns,
    key: 'KEY_FORMAT' in properties || 'FORMAT' in properties ? key : { ...key, isAssumed: true },
    value,
    isReadOnly,
    statement,
    ...(baseline !== undefined && { isCaptured: true, baseline }),
    ...(isDeduplicated === true && { isDeduplicated }),
  }
  return finalizeSource({ ...draft, window: parseWindowType(properties) }, create)
}

/** A connector resends rows after a crash or a migration, so the user must decide what a stream of them means. */
async function refuseStreamOfRows(
  { properties }: Create,
  topic: string,
  registry: RegistryClient,
  topics: TopicInspector,
): Promise<void> {
  const { format } = parseEncoding(properties, 'VALUE', null)
  if ((format !== 'JSON' && format !== 'AVRO') || !(await topics.isCompacted(topic))) return
  // Streams often omit the key's format, which is that of the value in a captured table.
  if ((await findTableTypes({ topic, key: { format }, value: { format } }, registry, topics)) === null) return
  throw new SqlError(
    `topic ${topic} holds a database table, whose rows recur after updates, migrations and connector restarts. Use CREATE TABLE to follow updates and deletes. For a stream, add deduplicate = true to read each row once, or deduplicate = false to read every record`,
  )
}

async function resolveColumns(
  create: Create,
  topic: string,
  registry: RegistryClient,
  topics: TopicInspector,
): Promise<Pick<Source, 'columns' | 'key' | 'value' | 'baseline'>> {
  const { kind, properties, columns: declared } = create
  const key = parseEncoding(properties, 'KEY', { format: 'KAFKA' })
  const value = parseEncoding(properties, 'VALUE', null)
  const isDeclared = (role: 'key' | 'value'): boolean => declared.some((column) => column.role === role)
  // As in ksqlDB, a schema id preserves the case of the names.
  const named = (type: SqlType, { schemaId }: Encoding): SqlType =>
    schemaId === undefined ? upperCaseFields(type) : type
  const registeredType = async (role: 'key' | 'value', encoding: Encoding): Promise<SqlType | null> => {
    if (isDeclared(role) && encoding.schemaId !== undefined) {
      throw new SqlError(
        `${role.toUpperCase()}_SCHEMA_ID defines the ${role} columns, so the statement cannot list them`,
      )
    }
    if (SCHEMA_TYPES[encoding.format] === undefined || isDeclared(role)) return null
    const type = await inferType(registry, `${topic}-${role}`, encoding)
    return type && named(type, encoding)
  }
  const types = { key: await registeredType('key', key), value: await registeredType('value', value) }
  const readsRows = kind === 'table' || parseDeduplicate(properties, kind) === true
  const found = readsRows ? await findTableTypes({ topic, key, value }, registry, topics) : null
  const table = found && { ...found, key: named(found.key, key), value: named(found.value, value) }
  const captured = table && capturedTableOf(table, declared, value.format === 'JSON')
  const inferColumns = (role: 'key' | 'value', { format }: Encoding, isUnwrapped: boolean): Column[] => {
    const type = (captured ?? types)[role]
    if (type === null || isDeclared(role)) return []
    if (format !== 'JSON' && isInexact(type, format)) {
      const name =
        type.kind === 'STRUCT' ? type.fields.find((field) => isInexact(field.type, format))!.name : `the ${role}`
      throw new SqlError(
        `cannot derive a SQL type from the schema of ${topic} for ${name}. List the columns in the statement`,
      )
    }
    if (isUnwrapped) return [{ name: role === 'key' ? 'ROWKEY' : 'ROWVAL', type, role }]
    if (type.kind === 'STRUCT') return type.fields.map((field) => ({ ...field, role }))
    throw new SqlError(`cannot derive columns: the schema of ${topic} has no fields. Add wrap_single_value = false`)
  }
  const keys = inferColumns('key', key, captured === null && key.format !== 'PROTOBUF')
  return {
    columns: [
      // Primary keys outgrow their types, and the key of a query's result cannot be widened afterwards.
      ...(captured !== null && ['AVRO', 'JSON'].includes(key.format) ? keys.map(widestField) : keys),
      ...declared.map((column) => withCapturedPrecision(column, captured)),
      ...inferColumns('value', value, properties['WRAP_SINGLE_VALUE']?.toLowerCase() === 'false'),
    ],
    key: captured === null ? key : { ...key, isRecord: true },
    value: captured?.isEnvelope === true ? { ...value, isEnvelope: true } : value,
    ...(captured !== null && { baseline: captured.baseline }),
  }
}

/** `create stream large as select ...`. `first` is the source of `from`. */
export function declareSink(create: Create, statement: string, plan: QueryPlan, first: Source): Source {
  const { kind, properties } = create
  checkProperties(properties, 'query')
  if (kind !== plan.kind) {
    const reason = plan.kind === 'table' ? 'the result has one row for each key' : 'each record produces a new row'
    throw new SqlError(`${reason}: use create ${plan.kind} ${create.name.text} as ...`)
  }
  const key = parseEncoding(properties, 'KEY', first.key)
  const name = hasRawKey(first) ? create.name.text : declaredName(create.name)
  if (!hasRawKey({ key })) checkKey(plan)
  const keys = plan.keyNames.flatMap((name) => plan.columns.filter((column) => column.name === name))
  // The window bounds of a windowed source remain in the key.
  const values = plan.columns.filter(
    ({ role, name }) => role === 'value' && !(first.window && /^WINDOW(?:START|END)$/.test(name)),
  )
  if (!hasRawKey({ key }) && values.length === 0) {
    throw new SqlError('the result requires a column besides its key. as_value(id) copies a key column into the value')
  }
  const value = parseEncoding(properties, 'VALUE', first.value)
  if (!hasRawKey({ key }) && value.format === 'AUTO') {
    throw new SqlError('VALUE_FORMAT is required when KEY_FORMAT is set')
  }
  // The numbers of schemaless JSON would otherwise become Debezium's structs, which few readers expect.
  const untyped =
    !hasRawKey(first) || value.format !== 'AVRO' ? undefined : values.find(({ type }) => isInexact(type, 'JSON'))
  if (untyped !== undefined) throw explicitTypeRequired(value.format, untyped.name)
  const draft = {
    name,
    kind,
    topic: properties['KAFKA_TOPIC'] ?? name,
    columns: [...keys, ...values],
    isReadOnly: false,
    statement,
    ...(keepsCaptureTimes(plan, first) && { keepsCaptureTimes: true }),
  }
  const hasNewKey = key.format === 'NONE' && keys.length > 0 && first.key.format === 'NONE'
  return finalizeSource(
    { ...draft, key: hasNewKey ? { format: 'KAFKA' } : key, value, window: hasRawKey({ key }) ? null : plan.window },
    create,
  )
}

function keepsCaptureTimes({ select }: QueryPlan, first: Source): boolean {
  return first.kind === 'table' && isDatedByCapture(first) && select.joins.length === 0 && !hasGroups(select)
}

/** As in ksqlDB, a persistent query must select all its key columns. */
export function checkKey({ keyNames, keyLabels, kind }: QueryPlan): void {
  const missing = keyLabels.filter((_, index) => keyNames[index] === null)
  if (missing.length > 0) {
    throw new SqlError(`the SELECT list must include the result's key, ${missing.join(' and ')}`)
  }
  if (kind === 'table' && keyNames.length === 0) {
    throw new SqlError('a table requires a key. For example, use: select 1 as id, count(*) ... group by 1')
  }
}

function finalizeSource(source: Omit<Source, 'timestamp'>, { properties }: Create): Source {
  const { columns, topic } = source
  if (!/^[\w.-]{1,249}$/.test(topic)) throw new SqlError(`invalid topic name "${topic}". Set KAFKA_TOPIC`)
  for (const [index, { name, type, role, header }] of columns.entries()) {
    if (columns.findIndex((column) => column.name === name) < index) throw new SqlError(`duplicate column name ${name}`)
    if (!hasRawKey(source) && isPseudoColumn(name) && !name.startsWith('_')) {
      throw new SqlError(`${name} is a reserved system column. Rename the column`)
    }
    const expected = header === undefined ? HEADERS_TYPE : 'BYTES'
    if (role === 'header' && typeText(type) !== expected) {
      throw new SqlError(`column ${name} must have type ${expected}`)
    }
  }
  return {
    ...source,
    key: resolveEncoding(source.key, 'KEY', keyColumns(source), properties),
    value: resolveEncoding(source.value, 'VALUE', valueColumns(source), properties),
    timestamp: parseTimestampColumn(properties, columns),
  }
}

function upperCaseFields(type: SqlType): SqlType {
  if ('item' in type) return { ...type, item: upperCaseFields(type.item) }
  if (type.kind !== 'STRUCT') return type
  return structOf(type.fields.map((field) => ({ name: field.name.toUpperCase(), type: upperCaseFields(field.type) })))
}
