/** Inspects a database's tables, and plans connectors for them. */
import { ConfigError } from '../errors.ts'
import { checkLog, planForChanges } from './changes-plan.ts'
import { chosen } from './chosen.ts'
import { type DatabaseAddress, parseDatabaseAddress, withDatabase } from './database-address.ts'
import { howToRead } from './how-to-read.ts'
import { howToWrite } from './how-to-write.ts'
import { PLAIN_JSON, type Plan, safeName, type Wishes } from './plan.ts'
import { type Table, tablesOf } from './tables.ts'

export async function planForDatabase(address: string, wishes: Wishes): Promise<readonly Plan[]> {
  const place = await parseDatabaseAddress(address)
  return await withDatabase(place, async (database) => {
    const all = await tablesOf(database, place.kind)
    if (wishes.topics.length > 0) return planForTopics(place, all, wishes)
    const tables = chosen(all, wishes.tables, place.name)
    if (!wishes.changes) return planForRows(place, tables)
    await checkLog(database, place)
    return [planForChanges(place, tables)]
  })
}

/** Tables that need the same settings share a connector. */
function planForRows(place: DatabaseAddress, tables: readonly Table[]): readonly Plan[] {
  const groups = new Map<string, { readonly tables: Table[]; readonly reading: ReturnType<typeof howToRead> }>()
  for (const table of tables) {
    const reading = howToRead(table)
    const id = JSON.stringify(reading)
    if (groups.has(id)) groups.get(id)!.tables.push(table)
    else groups.set(id, { tables: [table], reading })
  }
  const prefix = `${safeName(place.name)}-`
  const more = place.kind !== 'sqlite' ? '. With --changes, every change is seen' : ''
  return Array.from(groups.values(), ({ tables: group, reading }) => {
    const topics = group.map(({ name }) => prefix + name.slice(name.lastIndexOf('.') + 1))
    return {
      name: tables.length > 1 && groups.size === 1 ? safeName(place.name) : topics[0]!,
      topics,
      says: group.map(({ name }, at) => `table ${name} → topic ${topics[at]}   ${reading.says}${more}`),
      config: {
        'connector.class': 'io.confluent.connect.jdbc.JdbcSourceConnector',
        ...place.connection,
        'table.whitelist': group.map(({ name }) => name).join(','),
        'topic.prefix': prefix,
        ...reading.settings,
        ...PLAIN_JSON,
      },
    }
  })
}

/** Each topic maps to the table of the same name, or to the corresponding entry of `--tables`. */
function planForTopics(
  place: DatabaseAddress,
  all: readonly Table[],
  { topics, tables, formats }: Wishes,
): readonly Plan[] {
  if (tables.length > 0 && tables.length !== topics.length) {
    throw new ConfigError('name one table for each topic, in the same order')
  }
  return topics.map((topic, at) => {
    const name = tables[at] ?? topic
    const table = all.find((one) => one.name === name)
    if (table === undefined) {
      const known = all.length === 0 ? 'It has no tables yet' : `There are: ${all.map((one) => one.name).join(', ')}`
      throw new ConfigError(
        `the database ${place.name} has no table ${name}. Create it, with a column for each field, or name another one with --tables. ${known}`,
      )
    }
    const keys = table.columns.filter(({ isKey }) => isKey).map((column) => column.name)
    const { says, settings } = howToWrite(keys, formats?.get(topic))
    return {
      name: safeName(`${topic}-to-${place.name}`),
      topics: [],
      says: [`topic ${topic} → table ${name}   ${says}. Fields without a column are left out`],
      config: {
        'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
        ...place.connection,
        topics: topic,
        'table.name.format': name,
        'fields.whitelist': table.columns.map((column) => column.name).join(','),
        ...settings,
      },
    }
  })
}
