import { int, password, string } from '../../config/key.ts'
import type { ConfigDefOf, Props } from '../../config/read.ts'
import { type CaptureConfig, captureConfig, patterns, problemsOfCapture } from './config.ts'

export interface PostgresConfig extends CaptureConfig {
  readonly 'database.hostname': string
  readonly 'database.port': number
  readonly 'database.user': string
  readonly 'database.password': string | null
  readonly 'database.dbname': string
  readonly 'database.sslmode': string
  readonly 'database.sslrootcert': string
  readonly 'plugin.name': string
  readonly 'slot.name': string
  readonly 'publication.name': string
  readonly 'publication.autocreate.mode': string
  readonly 'schema.include.list': readonly string[]
  readonly 'schema.exclude.list': readonly string[]
  readonly 'unavailable.value.placeholder': string
  readonly 'status.update.interval.ms': number
}

export const postgresConfig: ConfigDefOf<PostgresConfig> = {
  ...captureConfig,
  'database.hostname': string('The address of the server.'),
  'database.port': int('The port of the server.', { default: 5432 }),
  'database.user': string('The name of a user with the right to replicate.'),
  'database.password': password('The password of the user.', { default: null }),
  'database.dbname': string('The database.'),
  'database.sslmode': string('Whether connections are encrypted, and what is checked.', {
    default: 'prefer',
    oneOf: ['disable', 'prefer', 'require', 'verify-ca', 'verify-full'],
  }),
  'database.sslrootcert': string('A file with the certificates that the server may use.', { default: '' }),
  'plugin.name': string('The form of the log. Ottla reads only pgoutput.', {
    default: 'pgoutput',
    oneOf: ['pgoutput'],
  }),
  'slot.name': string('The replication slot. The database keeps its log until this connector has read it.', {
    default: 'debezium',
    check: (name: string) => (/^[a-z0-9_]{1,63}$/.test(name) ? null : 'Use only a-z, 0-9 and _'),
  }),
  'publication.name': string('The publication. It says which tables are in the log.', { default: 'dbz_publication' }),
  'publication.autocreate.mode': string('Which tables a new publication has. disabled: it must exist.', {
    default: 'all_tables',
    oneOf: ['all_tables', 'filtered', 'disabled'],
  }),
  'schema.include.list': patterns('schemas to read'),
  'schema.exclude.list': patterns('schemas to leave out'),
  'unavailable.value.placeholder': string('Stands for a large value that has not changed and is not in the log.', {
    default: '__debezium_unavailable_value',
  }),
  'status.update.interval.ms': int('How often the database hears how far the connector is.', { default: 10_000 }),
}

export function problemsOfPostgres(config: PostgresConfig, props: Props): Readonly<Record<string, string>> {
  return problemsOfCapture(config, props, 'schema')
}
