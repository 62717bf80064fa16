/** The settings of Debezium's connectors for MySQL and MariaDB that `mySqlConfig` does not define. */
import { noEffect, type OtherSettings, refused } from '../../../config/other-settings.ts'
import { otherCaptureSettings } from '../other-settings.ts'

/** Debezium gives the settings with these prefixes to the JDBC driver. */
const driverSettings = (...names: readonly string[]): string[] =>
  names.flatMap((name) => [`database.${name}`, `driver.${name}`])

export const otherMySqlSettings: readonly OtherSettings[] = [
  noEffect(
    'The schema history is stored in the offset, so it needs no topic or file and always matches the log position.',
    ['schema.history.internal', 'schema.history.internal.*', 'database.history', 'database.history.*'],
  ),
  noEffect(
    'If a statement cannot be applied to the schema history, the connector reads the table definition from the server.',
    ['schema.history.internal.skip.unparseable.ddl', 'resolve.create.table.like.schema', 'ddl.parser.type'],
  ),
  noEffect('The schema change topic contains only statements about the captured tables and databases.', [
    'schema.history.internal.store.only.captured.tables.ddl',
    'schema.history.internal.store.only.captured.databases.ddl',
  ]),
  noEffect(
    "The connector's sessions use UTC, so TIMESTAMP values are correct regardless of the server's time zone.",
    driverSettings('connectionTimeZone', 'serverTimezone', 'timezone', 'forceConnectionTimeZoneToSession'),
  ),
  noEffect(
    'Each column is read in its own character set.',
    driverSettings('characterEncoding', 'characterSetResults', 'useUnicode'),
  ),
  noEffect('The connector uses its own driver, which reconnects automatically and streams all results.', [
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
  noEffect('The connector requires full row images in the log, so no value is unavailable.', [
    'unavailable.value.placeholder',
  ]),
  noEffect('Applies only together with an unsupported setting.', [
    'gtid.source.filter.dml.events',
    'database.ssl.*.password',
  ]),
  refused('The connector reads the transactions of all servers.', ['gtid.source.includes', 'gtid.source.excludes']),
  refused('To resume at a position in a file, remove gtids from the offset.', ['gtid.ignore.on.recovery'], ['false']),
  refused('The connector does not look ahead for transactions that are rolled back.', ['binlog.buffer.size'], ['0']),
  refused('Exclude the table whose events cannot be read.', ['event.deserialization.failure.handling.mode'], ['fail']),
  refused('Schemas do not include comments.', ['include.schema.comments'], ['false']),
  refused('Use database.ssl.mode.', driverSettings('useSSL', 'requireSSL', 'sslMode', 'verifyServerCertificate'), [
    'false',
  ]),
  refused("Set NODE_EXTRA_CA_CERTS in the worker's environment to the path of the certificate.", [
    'database.ssl.truststore',
  ]),
  refused('The connector authenticates with a password.', ['database.ssl.keystore']),
  refused(
    'This setting requires a Java class. Use topic.delimiter or a transformation.',
    ['topic.naming.strategy'],
    ['io.debezium.schema.SchemaTopicNamingStrategy', 'io.debezium.schema.DefaultTopicNamingStrategy'],
  ),
  refused(
    'This setting requires a Java class.',
    ['sourceinfo.struct.maker'],
    [
      'io.debezium.connector.mysql.MySqlSourceInfoStructMaker',
      'io.debezium.connector.mariadb.MariaDbSourceInfoStructMaker',
    ],
  ),
  ...otherCaptureSettings,
]
