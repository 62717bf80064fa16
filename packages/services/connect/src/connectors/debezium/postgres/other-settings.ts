/** The settings of Debezium's connector for PostgreSQL that `postgresConfig` does not define. */
import { noEffect, type OtherSettings, refused } from '../../../config/other-settings.ts'
import { otherCaptureSettings } from '../other-settings.ts'

export const otherPostgresSettings: readonly OtherSettings[] = [
  ...otherCaptureSettings,
  noEffect("A snapshot takes no locks, and sees the tables as they were at the slot's starting position.", [
    'snapshot.isolation.mode',
    'snapshot.lock.timeout.ms',
    'snapshot.locking.mode',
  ]),
  noEffect('The connector reconnects until it succeeds, and it always uses TCP keep-alive.', [
    'slot.max.retries',
    'slot.retry.delay.ms',
    'lsn.flush.timeout.ms',
    'lsn.flush.timeout.action',
    'database.tcpKeepAlive',
  ]),
  noEffect('The log describes each table, so the connector needs no history and no refresh.', [
    'schema.refresh.mode',
    'schema.history.internal',
    'schema.history.internal.*',
  ]),
  noEffect("Debezium's PostgreSQL connector also ignores these settings.", [
    'include.schema.changes',
    'include.schema.comments',
    'database.server.id',
  ]),
  refused('A connector reads one database. Use schema.include.list.', ['database.exclude.list']),
  noEffect('A connector reads only the database in database.dbname.', ['database.include.list']),
  refused('The connector always confirms its position to the slot.', ['flush.lsn.source'], ['true']),
  refused(
    'The connector always confirms its position to the slot.',
    ['lsn.flush.mode'],
    ['connector', 'connector_and_driver'],
  ),
  refused(
    "The connector resumes from the stored offset or the slot's position, whichever is later.",
    ['offset.mismatch.strategy'],
    ['no_validation', 'trust_greater_lsn'],
  ),
  refused('Create the slot yourself before the connector starts.', ['slot.failover'], ['false']),
  refused('The connector chooses the options of pgoutput.', ['slot.stream.params']),
  refused('The field source.xmin is always null.', ['xmin.fetch.interval.ms'], ['0']),
  refused('Use database.sslmode.', ['database.sslfactory'], ['org.postgresql.ssl.NonValidatingFactory']),
  refused('Debezium 2.0 removed it. Use skipped.operations.', ['truncate.handling.mode'], ['skip']),
  refused('Debezium 2.0 removed it. Use unavailable.value.placeholder.', ['toasted.value.placeholder']),
  refused(
    'Use the RegexRouter transformation.',
    ['topic.naming.strategy'],
    ['io.debezium.schema.SchemaTopicNamingStrategy'],
  ),
  refused(
    'This setting requires a Java class.',
    ['sourceinfo.struct.maker'],
    ['io.debezium.connector.postgresql.PostgresSourceInfoStructMaker'],
  ),
]
