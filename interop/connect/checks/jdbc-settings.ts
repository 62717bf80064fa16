// The JDBC connectors with settings that change data. Each pair of a source and a sink must give an equal table.
import { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import { until } from '../../harness/process.ts'
import type { MariaDb } from '../servers/mariadb.ts'
import { PASSWORD, type Postgres, USER } from '../servers/postgres.ts'
import { LIMIT_MS, valuesOf } from '../stage.ts'
import { createConnector, startWorker } from '../workers.ts'

const LOGIN = { 'connection.user': USER, 'connection.password': PASSWORD, 'db.timezone': 'Asia/Tokyo' }
const SOURCE = {
  ...LOGIN,
  'connector.class': 'JdbcSource',
  mode: 'timestamp+incrementing',
  'timestamp.column.name': 'at',
  'poll.interval.ms': '200',
}
const EVENTS = { 'key.converter': 'org.apache.kafka.connect.json.JsonConverter' }
const DEBEZIUM_SINK = {
  ...EVENTS,
  'connector.class': 'io.debezium.connector.jdbc.JdbcSinkConnector',
  'connection.username': USER,
  'connection.password': PASSWORD,
  'insert.mode': 'upsert',
  'primary.key.mode': 'record_key',
  'delete.enabled': 'true',
  'schema.evolution': 'basic',
  'collection.name.format': '${source.table}_copy',
}

const IN_POSTGRES = `
CREATE SCHEMA north; CREATE SCHEMA south; CREATE TABLE calls (id int);
CREATE TABLE north.calls (id serial, at timestamp NOT NULL, zoned timestamptz, price numeric(6, 2), count numeric(4));
INSERT INTO north.calls VALUES (1, '2024-01-01 09:00', '2024-01-01 00:00Z', 1.5, 7), (2, now() at time zone 'Asia/Tokyo', NULL, NULL, NULL);
CREATE TABLE south.calls (id int, at timestamp, zoned timestamptz, price numeric(6, 2), count int);
CREATE TABLE kinds (id int PRIMARY KEY, "Tags" text[], days date[], day date, clock time, at timestamp, zoned timestamptz,
  exact numeric, doc jsonb, code uuid, flags bit(10), raw bytea);
INSERT INTO kinds VALUES (1, '{x,"y\\"",NULL}', '{2024-01-02}', '0044-03-15 BC', '23:59:59.999999', '1969-12-31 23:59:59.999999',
  '2024-01-01 00:00:00.5Z', -1.25, '{"a": 1}', gen_random_uuid(), '0000000101', '\\x00ff'); INSERT INTO kinds VALUES (2), (3)`

const IN_MARIADB = `
CREATE TABLE calls (id int AUTO_INCREMENT KEY, at datetime(3) NOT NULL, zoned timestamp NULL); CREATE TABLE calls_copy LIKE calls;
SET time_zone = '+09:00'; INSERT INTO calls VALUES (1, '2024-01-01 09:00', '2024-01-01 09:00'), (2, now(3), NULL);
CREATE TABLE kinds (id int KEY, day date, clock time(6), at datetime(6), born year, price decimal(6, 2), flags bit(10));
INSERT INTO kinds VALUES (1, '1000-01-01', '-838:59:58.5', '1969-12-31 23:59:59.999999', 2026, -1.25, 257); INSERT INTO kinds (id) VALUES (2), (3)`

function connectorsOf(postgres: Postgres, mariaDb: MariaDb): Record<string, Record<string, string>> {
  const [pg, maria] = [
    `jdbc:postgresql://127.0.0.1:${postgres.port}/postgres`,
    `jdbc:mariadb://127.0.0.1:${mariaDb.port}/shop`,
  ]
  const sink = { ...LOGIN, 'connector.class': 'JdbcSink' }
  return {
    'pg-in': {
      ...SOURCE,
      'connection.url': pg,
      'schema.pattern': 'nor%',
      'topic.prefix': 'pg-',
      'numeric.mapping': 'best_fit',
    },
    'pg-out': {
      ...sink,
      'connection.url': `${pg}?currentSchema=south`,
      topics: 'pg-calls',
      'table.name.format': 'CALLS',
      'quote.sql.identifiers': 'never',
    },
    'maria-in': { ...SOURCE, 'connection.url': maria, 'table.whitelist': 'calls', 'topic.prefix': 'maria-' },
    'maria-out': { ...sink, 'connection.url': maria, topics: 'maria-calls', 'table.name.format': 'calls_copy' },
    'pg-log': {
      ...postgres.changes,
      ...EVENTS,
      'topic.prefix': 'pg',
      'table.include.list': 'public.kinds',
      'slot.name': 'kinds',
      'publication.autocreate.mode': 'filtered',
      'slot.drop.on.stop': 'true',
    },
    'pg-events': { ...DEBEZIUM_SINK, 'connection.url': pg, topics: 'pg.public.kinds' },
    'maria-log': {
      ...mariaDb.changes,
      ...EVENTS,
      'topic.prefix': 'maria',
      'table.include.list': 'shop.kinds',
      'database.server.id': '77',
    },
    'maria-events': { ...DEBEZIUM_SINK, 'connection.url': maria, topics: 'maria.shop.kinds' },
  }
}

export async function jdbcSettings(
  postgres: Postgres,
  mariaDb: MariaDb,
  bootstrap: string,
  dir: string,
): Promise<void> {
  await Promise.all([postgres.sql(IN_POSTGRES), mariaDb.sql(IN_MARIADB)])
  const worker = await startWorker('ottla', 'settings', bootstrap, dir)
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  const same = async ({ sql }: Pick<Postgres, 'sql'>, from: string, to: string, columns = '*'): Promise<void> => {
    const rowsOf = (table: string): Promise<string> => sql(`SELECT ${columns} FROM ${table} ORDER BY id`)
    const look = async (): Promise<true | undefined> =>
      (await rowsOf(to).catch(() => '')) === (await rowsOf(from)) ? true : undefined
    await until(`${to} is equal to ${from}`, LIMIT_MS, look, worker.output)
  }
  try {
    for (const [name, config] of Object.entries(connectorsOf(postgres, mariaDb))) {
      await createConnector(worker, name, config)
    }
    await same(postgres, 'north.calls', 'south.calls', `id, date_trunc('milliseconds', at), zoned, price, count`)
    await same(mariaDb, 'calls', 'calls_copy')
    const midnight = { id: 1, at: Date.UTC(2024, 0, 1), zoned: Date.UTC(2024, 0, 1) }
    for (const [topic, row] of Object.entries({
      'pg-calls': { ...midnight, price: 1.5, count: 7 },
      'maria-calls': midnight,
    })) {
      const values = await valuesOf(kafka, topic, ({ size }) => size === 2)
      expect(values.map((value) => (JSON.parse(value) as { payload: unknown }).payload)).toContainEqual(row)
    }
    for (const change of ['SELECT 1', 'DELETE FROM kinds WHERE id = 2; UPDATE kinds SET id = 4 WHERE id = 1']) {
      await Promise.all([postgres.sql(change), mariaDb.sql(change)])
      await same(postgres, 'kinds', 'kinds_copy')
      await same(mariaDb, 'kinds', 'kinds_copy', 'id, day, clock, at, born, price, flags + 0')
    }
  } finally {
    await worker.stop()
  }
}
