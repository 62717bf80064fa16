/** What a PostgreSQL CDC connector leaves in its database. Derived from the config, so it works with any worker. */

export interface ReplicationSlot {
  readonly name: string
  readonly database: string
  /** The SQL statements that release what the connector has created. */
  readonly cleanup: readonly string[]
}

/** Returns null if the connector keeps no replication slot. The default names are Debezium's. */
export function replicationSlotOf(config: Readonly<Record<string, string>>): ReplicationSlot | null {
  const isPostgres = /^(?:io\.debezium\.connector\.postgresql\.)?Postgres(?:Connector)?$/.test(
    config['connector.class'] ?? '',
  )
  if (!isPostgres || config['snapshot.mode'] === 'initial_only') return null
  const name = config['slot.name'] ?? 'debezium'
  const cleanup = [`SELECT pg_drop_replication_slot('${name.replaceAll("'", "''")}');`]
  // A publication with another name may be shared with other connectors.
  if (config['publication.name'] === name) cleanup.push(`DROP PUBLICATION "${name.replaceAll('"', '""')}";`)
  return { name, database: config['database.dbname'] ?? '', cleanup }
}
