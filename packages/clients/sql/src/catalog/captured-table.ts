/** The key and the columns of a database table in a topic. See docs/design/services.md. */
import type { SchemaReference } from '@ottla/platform'
import type { RegistryClient } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import { embeddedTypeOf } from '../formats/schema-types.ts'
import { inferType, latestSchema, SCHEMA_TYPES } from '../formats/schemas.ts'
import { type Field, findByName, isNested, type SqlType, structOf, typeText } from '../types/type.ts'
import { type Baseline, type Column, type Encoding, keyColumns } from './source.ts'
import type { TopicInspector } from './topic-inspector.ts'

/** The types of the whole key and value, as their writer names the fields. */
interface TableTypes extends Omit<Baseline, 'type'> {
  readonly key: SqlType
  readonly value: SqlType
  readonly isEnvelope: boolean
}

interface CapturedTable {
  readonly key: SqlType
  /** The columns outside the primary key. */
  readonly value: SqlType
  readonly isEnvelope: boolean
  readonly baseline: Baseline
}

interface DeclaredTopic {
  readonly topic: string
  readonly key: Encoding
  readonly value: Encoding
}

/** null unless the topic holds a database table in these formats. Rejects with SqlError. */
export async function findTableTypes(
  declared: DeclaredTopic,
  registry: RegistryClient,
  topics: TopicInspector,
): Promise<TableTypes | null> {
  const { topic, key, value } = declared
  const isEmbedded = key.format === 'JSON' && value.format === 'JSON'
  if (!isEmbedded && !(key.format in SCHEMA_TYPES && value.format in SCHEMA_TYPES)) return null
  const described = await describedTypes(declared, registry, topics)
  if (described !== null) return described
  if (isEmbedded) {
    const row = await topics.embeddedTypes(topic)
    return row && foreignTypes(row.key, row.value, { recordTime: row.timestamp })
  }
  const keyType = await inferType(registry, `${topic}-key`, key)
  const valueType = await inferType(registry, `${topic}-value`, value)
  if (foreignTypes(keyType, valueType, {}) === null) return null
  const newest = value.schemaId === undefined ? await topics.connectorSchema(topic) : null
  const schemaId = (newest ?? (await latestSchema(registry, `${topic}-value`, value)))?.id
  return foreignTypes(keyType, newest?.type ?? valueType, { schemaId, recordTime: newest?.timestamp })
}

async function describedTypes(
  declared: DeclaredTopic,
  registry: RegistryClient,
  topics: TopicInspector,
): Promise<TableTypes | null> {
  const schemas = await topics.describedSchemas(declared.topic)
  if (schemas === null) return null
  const resolve = async (role: 'key' | 'value', reference: SchemaReference): Promise<SqlType | null> => {
    const encoding = declared[role]
    if (encoding.format === 'JSON') return 'embedded' in reference ? embeddedTypeOf(reference.embedded) : null
    const subject = `${declared.topic}-${role}`
    // An id means something else in another registry.
    if (!('id' in reference) || !(await registry.idsOf(subject)).includes(reference.id)) return null
    return await inferType(registry, subject, { schemaId: reference.id, ...encoding })
  }
  const [key, value] = [await resolve('key', schemas.key), await resolve('value', schemas.value)]
  const schemaId = 'id' in schemas.value ? schemas.value.id : undefined
  return key && value && { key, value, isEnvelope: schemas.isEnvelope, schemaId, recordTime: schemas.sinceMs }
}

/** Debezium publishes no descriptor. Its tables have a key record whose fields recur in the row. */
function foreignTypes(key: SqlType | null, value: SqlType | null, since: Omit<Baseline, 'type'>): TableTypes | null {
  if (key === null || value === null || fieldsOf(key).length === 0) return null
  const isEnvelope = ['before', 'after', 'source', 'op'].every((name) => has(fieldsOf(value), name))
  const types = { key, value, isEnvelope, ...since }
  return fieldsOf(key).every(({ name }) => has(rowFieldsOf(types), name)) ? types : null
}

/** null if the declared columns describe the key record or a wrapper of the row, as in ksqlDB. Throws SqlError. */
export function capturedTableOf(types: TableTypes, declared: readonly Column[], isJson: boolean): CapturedTable | null {
  const { key, value, isEnvelope, ...since } = types
  const [keyFields, rowFields] = [fieldsOf(key), rowFieldsOf(types)]
  const declaredKeys = keyColumns({ columns: declared })
  if (keyFields.length === 0 || rowFields.length === 0) return null
  if (isJson && findByName(declared, 'payload')?.type.kind === 'STRUCT') return null
  if (declaredKeys.some(({ name, type }) => isNested(type) && !has(keyFields, name))) return null
  if (declared.some(({ name }) => has(fieldsOf(value), name) && !has(rowFields, name))) return null
  if (declared.some(({ name, role }) => role === 'value' && has(keyFields, name))) return null
  const isSameKey = declaredKeys.length === keyFields.length && keyFields.every(({ name }) => has(declaredKeys, name))
  if (declaredKeys.length > 0 && !isSameKey) {
    const names = keyFields.map(({ name }) => name).join(', ')
    throw new SqlError(
      `the primary key does not match the topic's key, which is (${names}). Declare that key, or omit it`,
    )
  }
  const valueFields = rowFields.filter(({ name }) => !has(keyFields, name))
  const baseline = { type: structOf([...keyFields, ...valueFields]), ...since }
  return { key, value: structOf(valueFields), isEnvelope, baseline }
}

/** A declaration cannot express the precision of a time, so a column of the same type takes it from the schema. */
export function withCapturedPrecision(column: Column, table: CapturedTable | null): Column {
  const type = findByName(fieldsOf(column.role === 'key' ? table?.key : table?.value), column.name)?.type
  return type !== undefined && typeText(type) === typeText(column.type) ? { ...column, type } : column
}

function rowFieldsOf({ value, isEnvelope }: TableTypes): readonly Field[] {
  return fieldsOf(isEnvelope ? findByName(fieldsOf(value), 'after')?.type : value)
}

function fieldsOf(type: SqlType | undefined): readonly Field[] {
  return type?.kind === 'STRUCT' ? type.fields : []
}

function has(fields: readonly Field[], name: string): boolean {
  return findByName(fields, name) !== undefined
}
