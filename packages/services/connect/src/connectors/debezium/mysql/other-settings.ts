/** The settings of Debezium's connectors for MySQL and MariaDB that `mySqlConfig` does not define. */
import { noEffect, type OtherSettings, refused } from '../../../config/other-settings.ts'
import { otherCaptureSettings } from '../other-settings.ts'

/** Debezium gives the settings with these prefixes to the JDBC driver. */
const driverSettings = (...names: readonly string[]): string[] =>
  names.flatMap((name) => [`database.${name}`, `driver.${name}`])

export const otherMySqlSettings: readonly OtherSettings[] = [
  noEffect(
    'The schema history is a part of the offset, so it needs no topic or file, and it always fits the position.',
    ['schema.history.internal', 'schema.history.internal.*', 'database.history', 'database.history.*'],
  ),
  noEffect('If the history cannot follow a statement, the connector asks the server for the table.', [
    'schema.history.internal.skip.unparseable.ddl',
    'resolve.create.table.like.schema',
    'ddl.parser.type',
  ]),
  noEffect('The topic of schema changes has only statements about the captured tables and databases.', [
    'schema.history.internal.store.only.captured.tables.ddl',
    'schema.history.internal.store.only.captured.databases.ddl',
  ]),
  noEffect(
    'The sessions of the connector are in UTC, so each TIMESTAMP is right in any time zone of the server.',
    driverSettings('connectionTimeZone', 'serverTimezone', 'timezone', 'forceConnectionTimeZoneToSession'),
  ),
  noEffect(
    'Each column is read in its own character set.',
    driverSettings('characterEncoding', 'characterSetResults', 'useUnicode'),
  ),
  noEffect('The connector has its own driver, which reconnects by itself and streams all results.', [
    'connect.keep.alive',
    'connect.keep.alive.*',
    'connect.timeout.ms',
    'binlog.net.read.timeout',
    'binlog.net.write.timeout',
    'use.nongraceful.disconnect',
    'min.row.count.to.stream.results',
    'database.jdbc.driver',
    'database.protocol',
    'connector.adapter',
    ...driverSettings('allowPublicKeyRetrieval', 'autoReconnect', 'connectTimeout', 'socketTimeout'),
  ]),
  noEffect('The connector needs whole rows in the log, so no value is unavailable.', ['unavailable.value.placeholder']),
  noEffect('It depends on an unsupported setting.', ['gtid.source.filter.dml.events', 'database.ssl.*.password']),
  refused('The connector reads the transactions of all servers.', ['gtid.source.includes', 'gtid.source.excludes']),
  refused('To resume at a position in a file, remove gtids from the offset.', ['gtid.ignore.on.recovery'], ['false']),
  refused('The connector does not look ahead for transactions that are rolled back.', ['binlog.buffer.size'], ['0']),
  refused(
    'Leave out the table whose events cannot be read.',
    ['event.deserialization.failure.handling.mode'],
    ['fail'],
  ),
  refused('The schemas have no comments.', ['include.schema.comments'], ['false']),
  refused('Use database.ssl.mode.', driverSettings('useSSL', 'requireSSL', 'sslMode', 'verifyServerCertificate'), [
    'false',
  ]),
  refused('Name a file with the certificate in the environment variable NODE_EXTRA_CA_CERTS of the worker.', [
    'database.ssl.truststore',
  ]),
  refused('The connector authenticates with a password.', ['database.ssl.keystore']),
  refused(
    'It requires a Java class. Use topic.delimiter or a transformation.',
    ['topic.naming.strategy'],
    ['io.debezium.schema.SchemaTopicNamingStrategy', 'io.debezium.schema.DefaultTopicNamingStrategy'],
  ),
  refused(
    'It requires a Java class.',
    ['sourceinfo.struct.maker'],
    [
      'io.debezium.connector.mysql.MySqlSourceInfoStructMaker',
      'io.debezium.connector.mariadb.MariaDbSourceInfoStructMaker',
    ],
  ),
  ...otherCaptureSettings,
]
