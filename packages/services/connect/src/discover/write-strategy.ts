/** Chooses how a sink writes the records of a topic into a table. */
import type { Props } from '../config/read.ts'
import { ConfigError } from '../errors.ts'
import { DEFAULT_KEY_COLUMN, haveSameNames, includesName } from '../transforms/table-row.ts'
import { hasSchemas, PLAIN_JSON_PROPS, STRING_CONVERTER, type TopicFormat } from './plan.ts'
import { describeRows, hasColumnTypes, keyColumnsOf, rowProps } from './rows.ts'
import type { Table } from './tables.ts'

const TRANSFORMS_PACKAGE = 'org.apache.kafka.connect.transforms'
const TOMBSTONE_PREDICATE = {
  predicates: 'empty',
  'predicates.empty.type': `${TRANSFORMS_PACKAGE}.predicates.RecordIsTombstone`,
}

export interface WriteStrategy {
  /** Shown to the user. */
  readonly summary: string
  readonly settings: Props
}

interface TargetTable extends Table {
  readonly dialect: string
  readonly uniqueKeys: readonly (readonly string[])[]
}

/**
 * How fields without a column are treated. With `settings`, the user's own settings choose the fields. With `add`, an
 * existing sink adds their columns once it reaches them. `list` omits them by listing the columns.
 */
type Omission = 'refuse' | 'omit' | 'list' | 'settings' | 'add'

const primaryKeyOf = ({ columns }: Table): string[] => columns.filter(({ isKey }) => isKey).map(({ name }) => name)

/** For a table or a stream. A `table` without columns does not exist yet. Throws a ConfigError. */
export function chooseRowStrategy(table: TargetTable, given: TopicFormat, omission: Omission): WriteStrategy {
  const isNew = table.columns.length === 0
  const isTable = given.kind === 'table'
  const format = isTable && !isNew ? matchPrimaryKey(table, given) : given
  const { omitted, listsColumns } = planOmission(table, format, omission)
  const streamKey = isTable
    ? []
    : primaryKeyOf(table).flatMap((column) =>
        [...keyColumnsOf(format), ...format.valueFields].filter((name) => includesName([column], name)),
      )
  const isUpsertStream = streamKey.length > 0 && streamKey.length === primaryKeyOf(table).length
  const summary = [
    isUpsertStream ? `a record replaces the row with the same ${streamKey.join(' and ')}` : describeRows(format, 'row'),
    ...(isTable ? checkOtherKeys(table, format) : []),
    ...(isNew ? ['The first row creates the table'] : []),
    ...(omitted.length > 0 ? [`Left out, because they have no column: ${omitted.join(', ')}`] : []),
    ...(listsColumns ? ['Fields without a column are left out'] : []),
    ...(!isNew && hasColumnTypes(format)
      ? ['The sink adds and widens columns as needed, unless auto.evolve=false']
      : []),
  ]
  const settings = {
    ...(isTable && { 'insert.mode': 'upsert', 'pk.mode': 'record_key', 'delete.enabled': 'true' }),
    ...(isUpsertStream && { 'insert.mode': 'upsert', 'pk.mode': 'record_value', 'pk.fields': streamKey.join() }),
    'auto.create': String(isNew),
    'auto.evolve': String(hasColumnTypes(format)),
    'ottla.replica': 'true',
    ...(listsColumns && columnListProps(table, format)),
    // SQL folds names to upper case, and PostgreSQL to lower case.
    ...(format.query !== undefined && table.name === table.name.toLowerCase() && { 'quote.sql.identifiers': 'never' }),
    ...rowProps(format, { exclude: omitted.join() }),
  }
  return { summary: summary.join('. '), settings }
}

/** Fields can be excluded by name only if all are known. Throws like `fieldsWithoutColumn`. */
function planOmission(
  table: Table,
  format: TopicFormat,
  omission: Omission,
): { omitted: readonly string[]; listsColumns: boolean } {
  if (table.columns.length === 0) return { omitted: [], listsColumns: false }
  const missing = fieldsWithoutColumn(table, format, omission)
  const knowsFields = hasColumnTypes(format) && format.valueFields.length > 0
  const listsColumns = omission === 'list' || (omission === 'omit' && !knowsFields)
  return { omitted: knowsFields && !listsColumns ? missing : [], listsColumns }
}

/** The list is case-sensitive, unlike some databases, so it also has the spellings that records are known to use. */
function columnListProps(table: Table, format: TopicFormat | undefined): Props {
  const columns = table.columns.map(({ name }) => name)
  const spellings = format?.valueFields.filter((name) => includesName(columns, name)) ?? []
  return { 'fields.whitelist': [...new Set([...columns, ...spellings])].join() }
}

/** Throws a ConfigError unless the user has allowed the omission. */
function fieldsWithoutColumn(table: Table, format: TopicFormat | undefined, omission: Omission): readonly string[] {
  if (omission === 'add') return []
  const columns = table.columns.map(({ name }) => name)
  const missing = format?.valueFields.filter((name) => !includesName(columns, name)) ?? []
  if (missing.length === 0 || omission !== 'refuse') return missing
  throw new ConfigError(
    `table ${table.name} has no column for ${missing.join(', ')}. Add the columns, or leave these fields out with --omit-fields`,
  )
}

/** With any other primary key, rows would be merged or never deleted. */
function matchPrimaryKey(table: TargetTable, format: TopicFormat): TopicFormat {
  const primaryKey = primaryKeyOf(table)
  const topicKey = keyColumnsOf(format)
  if (table.uniqueKeys.some((key) => haveSameNames(key, topicKey))) return format
  // The sink verifies these two guesses for each record.
  const { sampledKeyFields = primaryKey } = format
  if (topicKey.length === 0 && primaryKey.length > 0 && haveSameNames(primaryKey, sampledKeyFields)) {
    return { ...format, keyFields: primaryKey }
  }
  if (!format.isKeyNamed && topicKey[0] === DEFAULT_KEY_COLUMN && primaryKey.length === 1) {
    return {
      ...format,
      keyFields: [format.valueFields.find((name) => includesName(primaryKey, name)) ?? primaryKey[0]!],
    }
  }
  if (primaryKey.length > 0 && haveSameNames(primaryKey, topicKey)) return format
  const actual = primaryKey.length === 0 ? 'no primary key' : `the primary key (${primaryKey.join(', ')})`
  throw new ConfigError(
    `cannot apply updates and deletes to table ${table.name}: it has ${actual}, but the topic's rows are identified by (${topicKey.join(', ') || format.sampledKeyFields?.join(', ') || 'their source primary key'}). Change the primary key, name the columns of a unique constraint with --key-fields, or name a new table with --tables`,
  )
}

/** A replay, or changes from two partitions, can briefly give two rows the same value. Returns warnings. */
function checkOtherKeys(table: TargetTable, format: TopicFormat): string[] {
  const written = [...keyColumnsOf(format), ...format.valueFields]
  // A primary key that the table generates itself never conflicts.
  const primaryKeys = primaryKeyOf(table).some((name) => includesName(written, name)) ? [primaryKeyOf(table)] : []
  const other = [...primaryKeys, ...table.uniqueKeys].find(
    (key) => !keyColumnsOf(format).every((name) => includesName(key, name)),
  )
  if (other === undefined) return []
  const index = `the unique index on (${other.join(', ')})`
  if (table.dialect !== 'mysql') return [`Warning: ${index} may stop the sink if a value moves between rows`]
  throw new ConfigError(
    `cannot keep table ${table.name} equal to its source: with ${index}, an upsert may overwrite another row. Make the index non-unique`,
  )
}

/** For other topics, which require an existing table. */
export function chooseRecordStrategy(table: Table, format: TopicFormat | undefined, omission: Omission): WriteStrategy {
  fieldsWithoutColumn(table, format, omission)
  const mayOmit = omission !== 'refuse'
  const keys = primaryKeyOf(table)
  const isKeyPrimitive = format?.isKeyNamed !== true
  const isInKey = keys.every((name) => format?.keyFields.includes(name))
  const deletes = isInKey && (isKeyPrimitive ? keys.length === 1 : keys.length > 0)
  const skips = keys.length === 0 || format?.ignoresKeys === true
  if (!deletes && !skips && format?.hasTombstones === true) {
    throw new ConfigError(`cannot apply the tombstones of the topic to table ${table.name}. ${tombstoneAdvice(keys)}`)
  }
  const steps: Record<string, Props> = {}
  if (skips) {
    steps['rows'] = { type: `${TRANSFORMS_PACKAGE}.Filter`, predicate: 'empty' }
  }
  // A primitive key is text, and the value's field has the column's type.
  else if (deletes && isKeyPrimitive) {
    steps['key'] = { type: `${TRANSFORMS_PACKAGE}.ValueToKey`, fields: keys[0]!, predicate: 'empty', negate: 'true' }
  }
  const mode = deletes ? { 'pk.mode': 'record_key', 'delete.enabled': 'true' } : { 'pk.mode': 'record_value' }
  const settings = {
    ...(mayOmit && columnListProps(table, format)),
    'replace.null.with.default': 'false',
    ...(keys.length === 0 ? {} : { 'insert.mode': 'upsert', 'pk.fields': keys.join(','), ...mode }),
    ...tombstoneChainProps(steps),
    ...(deletes ? format!.key : { 'key.converter': STRING_CONVERTER }),
    ...(hasSchemas(format?.value) ? format!.value : PLAIN_JSON_PROPS),
  }
  const others = mayOmit ? 'Fields without a column are left out' : 'A field without a column stops the sink'
  return { summary: `${summarize(keys, deletes, skips)}. ${others}`, settings }
}

function tombstoneAdvice(keys: readonly string[]): string {
  return `If the record keys are its primary key, add --key-fields ${keys.join()}. To skip tombstones, add --key-format none`
}

function summarize(keys: readonly string[], deletes: boolean, skips: boolean): string {
  if (keys.length === 0) return 'a new row for each record. Deleted rows stay, because the table has no primary key'
  const names = keys.join(' and ')
  const tombstones = deletes
    ? `A record without a value deletes the row whose ${names} is in its key`
    : skips
      ? 'Deleted rows stay'
      : `A record without a value stops the sink. ${tombstoneAdvice(keys)}`
  return `a record replaces the row with the same ${names}. ${tombstones}`
}

/** Each step depends on whether the record is a tombstone. */
function tombstoneChainProps(steps: Readonly<Record<string, Props>>): Props {
  const settings = Object.entries(steps).flatMap(([step, own]) =>
    Object.entries(own).map(([name, value]) => [`transforms.${step}.${name}`, value] as const),
  )
  if (settings.length === 0) return {}
  return { transforms: Object.keys(steps).join(','), ...Object.fromEntries(settings), ...TOMBSTONE_PREDICATE }
}
