/** Inspects a database's tables, and plans connectors for them. */
import type { Props } from '../config/read.ts'
import { checkSlotOwner } from '../connectors/debezium/postgres/slot-owner.ts'
import type { Database } from '../connectors/jdbc/database.ts'
import { listUniqueKeys } from '../connectors/jdbc/unique-keys.ts'
import { ConfigError } from '../errors.ts'
import { capturableTables } from './changes-checks.ts'
import { planForChanges } from './changes-plan.ts'
import { type DatabaseAddress, parseDatabaseAddress, withDatabase } from './database-address.ts'
import { type Plan, type PlanOptions, safeName, type TopicFormat } from './plan.ts'
import { chooseReadStrategy } from './read-strategy.ts'
import { hasColumnTypes, rowFormatOf, tableCopyProps } from './rows.ts'
import { selectTables } from './select-tables.ts'
import { listTables, type Table } from './tables.ts'
import { chooseRecordStrategy, chooseRowStrategy } from './write-strategy.ts'

const MAX_POSTGRES_NAME_BYTES = 63
/** Only the JDBC source has these. */
const POLLING_SETTING = /^(mode$|query|incrementing\.|timestamp\.)/
/** With these settings, the user chooses the fields. */
const FIELD_SETTINGS = ['fields.whitelist', 'transforms.row.exclude', 'transforms']

export async function planForDatabase(address: string, options: PlanOptions): Promise<readonly Plan[]> {
  const location = await parseDatabaseAddress(address)
  return await withDatabase(location, async (database) => {
    const all = await listTables(database, location.kind)
    if (options.topics.length > 0) return await planForTopics(database, location, all, options)
    const polling = (): readonly Plan[] =>
      planForRows(location, selectTables(all, options.tables, location.name), options)
    if (!(options.changes ?? capturesByDefault(location, options))) return polling()
    const tables = await capturableTables(database, location, all, options).catch((error: unknown) => {
      if (!(error instanceof ConfigError) || location.kind === 'sqlite' || options.changes === true) throw error
      throw new ConfigError(`${error.message}\nTo query for new rows instead, which misses deletes, add --poll`)
    })
    const plan = planForChanges(location, tables, options)
    if (location.kind !== 'postgres') return [plan]
    return [{ ...plan, checkSlot: (claim) => withDatabase(location, (again) => checkSlotOwner(again, claim)) }]
  })
}

/** A script that has created a polling connector must not add a replication slot when it runs again. */
function capturesByDefault({ kind, name, connection }: DatabaseAddress, options: PlanOptions): boolean {
  if (kind === 'sqlite' || Object.keys(options.settings ?? {}).some((key) => POLLING_SETTING.test(key))) return false
  const isPolled = (config: Props): boolean =>
    addressOf(config) === addressOf(connection) &&
    config['topic.prefix'] === (options.settings?.['topic.prefix'] ?? `${safeName(name)}-`) &&
    (options.tables.every((table) => table === '*') ||
      config['table.whitelist']?.split(',').some((table) => options.tables.includes(table)) === true)
  return ![...(options.connectors?.values() ?? [])].some(isPolled)
}

const addressOf = (config: Props): string | undefined => config['connection.url']?.replace(/\?.*/, '')

/** Tables that need the same settings share a connector. */
function planForRows(location: DatabaseAddress, tables: readonly Table[], options: PlanOptions): readonly Plan[] {
  const groups = new Map<
    string,
    { readonly tables: Table[]; readonly reading: ReturnType<typeof chooseReadStrategy> }
  >()
  for (const table of tables) {
    const reading = chooseReadStrategy(table, options)
    const id = JSON.stringify(reading)
    if (groups.has(id)) groups.get(id)!.tables.push(table)
    else groups.set(id, { tables: [table], reading })
  }
  const prefix = `${safeName(location.name)}-`
  const more = location.kind !== 'sqlite' ? '. With --changes, every change is seen' : ''
  return Array.from(groups.values(), ({ tables: group, reading }) => {
    const topics = group.map(({ name }) => prefix + name.slice(name.lastIndexOf('.') + 1))
    return {
      name: tables.length > 1 && groups.size === 1 ? safeName(location.name) : topics[0]!,
      topics,
      summary: group.map(({ name }, index) => `table ${name} → topic ${topics[index]}   ${reading.summary}${more}`),
      config: {
        'connector.class': 'io.confluent.connect.jdbc.JdbcSourceConnector',
        ...location.connection,
        'table.whitelist': group.map(({ name }) => name).join(','),
        'topic.prefix': prefix,
        ...reading.settings,
      },
    }
  })
}

/** Each topic maps to the table of the same name, or to the corresponding entry of `--tables`. */
async function planForTopics(
  database: Database,
  location: DatabaseAddress,
  all: readonly Table[],
  options: PlanOptions,
): Promise<readonly Plan[]> {
  const { topics, tables, formats } = options
  if (tables.length > 0 && tables.length !== topics.length) {
    throw new ConfigError('specify one table for each topic, in the same order')
  }
  const choosesFields = FIELD_SETTINGS.some((name) => options.settings?.[name] !== undefined)
  const omit = options.connectors?.get(options.name ?? '')?.['fields.whitelist'] === undefined ? 'omit' : 'list'
  const omission = options.omitFields === true ? omit : choosesFields ? 'settings' : 'refuse'
  const plans: Plan[] = []
  for (const [index, topic] of topics.entries()) {
    const format = rowFormatOf(topic, options)
    const name = tables[index] ?? defaultTableName(topic, format, all)
    checkNameLength(name, location)
    const newTable = format !== null && hasColumnTypes(format) ? { name, columns: [], isReadable: true } : undefined
    const table = all.find((candidate) => candidate.name === name || `public.${candidate.name}` === name) ?? newTable
    if (table === undefined) {
      const known =
        all.length === 0
          ? 'It has no tables yet'
          : `Available tables: ${all.map((candidate) => candidate.name).join(', ')}`
      throw new ConfigError(
        `database ${location.name} has no table ${name}. Create it, with a column for each field, or name another one with --tables. ${known}`,
      )
    }
    const target = {
      ...table,
      dialect: location.kind,
      uniqueKeys: (await listUniqueKeys(database, name))
        .filter(({ isPrimary }) => !isPrimary)
        .map(({ columns }) => columns),
    }
    const { summary, settings } =
      format === null
        ? chooseRecordStrategy(table, formats?.get(topic), omission)
        : chooseRowStrategy(
            target,
            format,
            omission === 'refuse' && isEvolving(location, topic, name, options) ? 'add' : omission,
          )
    plans.push({
      name: safeName(`${topic}-to-${location.name}`),
      topics: [],
      summary: [`topic ${topic} → table ${name}   ${summary}`],
      config: {
        'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
        ...location.connection,
        topics: topic,
        ...tableCopyProps(topic, options),
        'table.name.format': name,
        ...settings,
      },
    })
  }
  return plans
}

/** Whether a sink already writes all fields of the topic to the table, and adds the columns that they need. */
function isEvolving({ connection }: DatabaseAddress, topic: string, table: string, options: PlanOptions): boolean {
  return [...(options.connectors?.values() ?? [])].some(
    (config) =>
      addressOf(config) === addressOf(connection) &&
      config['topics'] === topic &&
      config['table.name.format'] === table &&
      { ...config, ...options.settings }['auto.evolve'] === 'true' &&
      !config['transforms.row.exclude'] &&
      !config['fields.whitelist'],
  )
}

/** PostgreSQL silently truncates names, so that two topics could share a table. MySQL reports an error itself. */
function checkNameLength(name: string, { kind }: DatabaseAddress): void {
  if (kind === 'postgres' && name.split('.').some((part) => Buffer.byteLength(part) > MAX_POSTGRES_NAME_BYTES)) {
    throw new ConfigError(
      `table name ${name} exceeds PostgreSQL's limit of ${MAX_POSTGRES_NAME_BYTES} bytes. Specify a shorter name with --tables`,
    )
  }
}

/** Keeps a captured topic's prefix, so that a copy in the same database never writes to its source table. */
function defaultTableName(topic: string, format: TopicFormat | null, all: readonly Table[]): string {
  if (format === null || all.some(({ name }) => name === topic)) return topic
  return topic.replaceAll(/\W/g, '_').toLowerCase()
}
