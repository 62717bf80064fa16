/** The settings of Confluent's, Aiven's and Debezium's JDBC connectors that Ottla does not define. */
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'

const RETRIES_ADVICE = 'max.retries and retry.backoff.ms control retries.'
const DIALECTS = ['Generic', 'PostgreSql', 'MySql', 'Sqlite'].map((name) => `${name}DatabaseDialect`)

const COMMON_SETTINGS: readonly OtherSettings[] = [
  noEffect(RETRIES_ADVICE, ['connection.attempts', 'connection.backoff.ms']),
  refused('The URL determines the dialect: PostgreSQL, MySQL, MariaDB or SQLite.', ['dialect.name'], DIALECTS),
  refused(
    'Dates always use the Gregorian calendar, even before 1582.',
    ['date.calendar.system'],
    ['PROLEPTIC_GREGORIAN'],
  ),
  refused(
    'This setting requires a Java class. Use connection.password with a config provider.',
    ['jdbc.credentials.provider.*'],
    ['io.confluent.connect.jdbc.util.DefaultJdbcCredentialsProvider'],
  ),
  refused('Specify driver properties in connection.url.', ['connection.*']),
]

export const otherSourceSettings: readonly OtherSettings[] = [
  ...COMMON_SETTINGS,
  noEffect(RETRIES_ADVICE, ['query.retry.attempts']),
  noEffect('The task discovers its own tables, and reads rows when the worker can send them.', [
    'table.monitoring.startup.polling.limit.ms',
    'max.buffer.size',
    'poll.linger.ms',
    'tables.fetched',
  ]),
  noEffect(
    'The connector uses identifiers as the database spells them, even if a setting uses different letter case.',
    ['quote.sql.identifiers', 'sql.quote.identifiers'],
  ),
  refused(
    'Each query sees the rows that were committed when it began.',
    ['transaction.isolation.mode'],
    ['DEFAULT', 'READ_COMMITTED', 'REPEATABLE_READ', 'SERIALIZABLE'],
  ),
]

export const otherSinkSettings: readonly OtherSettings[] = [
  ...COMMON_SETTINGS,
  noEffect('The sink writes to the table, partitioned table or view with the configured name.', ['table.types']),
  noEffect('Applies only to SQL Server.', ['mssql.use.merge.holdlock']),
  refused("Errors include the database's message, which may contain values.", ['trim.sensitive.log'], ['false']),
]

export const otherDebeziumSinkSettings: readonly OtherSettings[] = [
  noEffect('Each task uses one connection, and reconnects after a failure.', [
    'connection.provider',
    'connection.pool.*',
    'connection.restart.on.errors',
    'hibernate.c3p0.*',
    'hibernate.agroal.*',
    'hibernate.dialect',
    'hibernate.show_sql',
  ]),
  noEffect('The sink writes each change of a batch, in order and in one transaction.', [
    'use.reduction.buffer',
    'keyed.message.batch.mode',
    'dialect.postgres.unnest.insert.enabled',
  ]),
  noEffect('These settings apply to databases or types that the sink does not support.', [
    'dialect.postgres.postgis.schema',
    'dialect.sqlserver.*',
    'dialect.starrocks.*',
    'cloud.events.schema.name.pattern',
  ]),
  noEffect('Applies only together with an unsupported setting.', ['openlineage.integration.*']),
  refused(
    'The connector does not support this feature.',
    ['enable.sces', 'openlineage.integration.enabled'],
    ['false'],
  ),
  refused('Use collection.name.format.', ['collection.table.format'], ['${table}']),
  refused(
    'This setting requires a Java class. Use collection.name.format or a transformation.',
    ['collection.naming.*', 'table.naming.*', 'column.naming.*'],
    [
      'io.debezium.sink.naming.DefaultCollectionNamingStrategy',
      'io.debezium.connector.jdbc.naming.DefaultTableNamingStrategy',
      'io.debezium.connector.jdbc.naming.DefaultColumnNamingStrategy',
    ],
  ),
  refused('The sink does not use Hibernate.', ['hibernate.*']),
]
