import { boolean, int, password, string } from '../../../config/key.ts'
import type { ConfigDefOf, Props } from '../../../config/read.ts'
import { type CaptureConfig, captureConfig, modeSetting, patternsSetting, validateCaptureConfig } from '../config.ts'
import { validatePatterns } from '../patterns.ts'

export interface PostgresConfig extends CaptureConfig {
  readonly 'database.hostname': string
  readonly 'database.port': number
  readonly 'database.user': string
  readonly 'database.password': string | null
  readonly 'database.dbname': string
  readonly 'database.sslmode': string
  readonly 'database.sslrootcert': string
  readonly 'database.sslcert': string
  readonly 'database.sslkey': string
  readonly 'database.sslpassword': string | null
  readonly 'database.initial.statements': string
  readonly 'plugin.name': string
  readonly 'slot.drop.on.stop': boolean
  readonly 'publish.via.partition.root': boolean
  readonly 'replica.identity.autoset.values': string
  readonly 'ottla.replica.identity.check': boolean
  readonly 'hstore.handling.mode': string
  readonly 'interval.handling.mode': string
  readonly 'money.fraction.digits': number
  readonly 'include.unknown.datatypes': boolean
  readonly 'message.prefix.include.list': readonly string[]
  readonly 'message.prefix.exclude.list': readonly string[]
  readonly 'slot.name': string
  readonly 'publication.name': string
  readonly 'publication.autocreate.mode': string
  readonly 'schema.include.list': readonly string[]
  readonly 'schema.exclude.list': readonly string[]
  readonly 'ottla.reselect.columns': boolean
  readonly 'unavailable.value.placeholder': string
  readonly 'status.update.interval.ms': number
}

export const postgresConfig: ConfigDefOf<PostgresConfig> = {
  ...captureConfig,
  'database.hostname': string('The host name or IP address of the database server.'),
  'database.port': int('The port of the server.', { default: 5432 }),
  'database.user': string('The database user, who needs the replication privilege.'),
  'database.password': password("The user's password.", { default: null }),
  'database.dbname': string('The database to capture changes from.'),
  'database.sslmode': string('The TLS mode, which controls encryption and certificate verification.', {
    default: 'prefer',
    oneOf: ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'],
  }),
  'database.sslrootcert': string('The file of trusted certificates used to verify the server.', { default: '' }),
  'database.sslcert': string('The client certificate file, in PEM format.', { default: '' }),
  'database.sslkey': string("The client's private key file, in PEM or PKCS #8 DER format.", { default: '' }),
  'database.sslpassword': password("The password of the client's private key.", { default: null }),
  'database.initial.statements': string(
    'SQL statements to run on each new connection. Use `;;` for a literal semicolon.',
    {
      default: '',
    },
  ),
  'plugin.name': string('The logical decoding plugin. Ottla supports only pgoutput.', {
    default: 'pgoutput',
    oneOf: ['pgoutput'],
  }),
  'slot.name': string('The replication slot. The database keeps its log until this connector has read it.', {
    default: 'debezium',
    check: (name: string) => (/^[a-z0-9_]{1,63}$/.test(name) ? null : 'Use only a-z, 0-9 and _'),
  }),
  'slot.drop.on.stop': boolean('Whether to drop the slot when the task stops. Subsequent changes are lost.', {
    default: false,
  }),
  'publication.name': string('The publication that determines which tables are streamed.', {
    default: 'dbz_publication',
  }),
  'publication.autocreate.mode': string(
    'Which tables to include when creating the publication. With disabled, the publication must already exist.',
    {
      default: 'all_tables',
      oneOf: ['all_tables', 'filtered', 'no_tables', 'disabled'],
    },
  ),
  'publish.via.partition.root': boolean(
    "Whether changes to all partitions of a table go to the parent table's topic. Otherwise each partition has its own topic.",
    {
      default: false,
    },
  ),
  'replica.identity.autoset.values': string('Replica identities to set, such as `public.a:FULL,public.b:INDEX name`.', {
    default: '',
    check: (text: string) => {
      const rules = parseIdentityRules(text)
      if (rules === null) return 'Expected TABLE:IDENTITY, with DEFAULT, FULL, NOTHING or INDEX and its name'
      return validatePatterns(rules.map(({ pattern }) => pattern))
    },
  }),
  'ottla.replica.identity.check': boolean(
    'Whether to refuse to publish a table without a replica identity, because PostgreSQL would reject its updates and deletes. Ottla only.',
    { default: true },
  ),
  'hstore.handling.mode': modeSetting('How to represent hstore values: as JSON strings or as maps.', ['json', 'map']),
  'interval.handling.mode': modeSetting(
    'How to represent intervals: in microseconds, assuming 30.4375 days per month, or as strings.',
    ['numeric', 'string'],
  ),
  'money.fraction.digits': int('The number of decimal places in money values.', { default: 2 }),
  'include.unknown.datatypes': boolean(
    'Whether columns of unknown types are sent as the bytes of their text representation. Otherwise such a column, for example of a composite type, is omitted with a warning.',
    {
      default: false,
    },
  ),
  'message.prefix.include.list': patternsSetting('prefixes of `pg_logical_emit_message` to read'),
  'message.prefix.exclude.list': patternsSetting('prefixes of `pg_logical_emit_message` to exclude'),
  'schema.include.list': patternsSetting('schemas to read'),
  'schema.exclude.list': patternsSetting('schemas to exclude'),
  'ottla.reselect.columns': boolean(
    'Whether to select unchanged TOAST values and generated columns, which the log omits, from the table. Such a value can be newer than its change. Table mode always does.',
    { default: true },
  ),
  'unavailable.value.placeholder': string(
    'The placeholder for an unchanged TOAST value that is not selected, or whose row is gone. It is sent as a string, as bytes or as an array of its bytes, where Debezium sends null for some types. With `REPLICA IDENTITY FULL`, the log has the value.',
    {
      default: '__debezium_unavailable_value',
    },
  ),
  'status.update.interval.ms': int('How often the connector reports its position to the database.', {
    default: 10_000,
  }),
}

export interface IdentityRule {
  readonly pattern: string
  /** In lower case. */
  readonly identity: string
  readonly index: string | null
}

/** Parses `replica.identity.autoset.values`. Returns null if the syntax is invalid. */
export function parseIdentityRules(text: string): readonly IdentityRule[] | null {
  const parts = text.split(',').filter((part) => part.trim() !== '')
  const found = parts.map((part) => /^([^\s:]+):(default|full|nothing|index (\w+))$/i.exec(part.trim()))
  if (found.includes(null)) return null
  return found.map((match) => ({ pattern: match![1]!, identity: match![2]!.toLowerCase(), index: match![3] ?? null }))
}

export function validatePostgresConfig(config: PostgresConfig, props: Props): Readonly<Record<string, string>> {
  return validateCaptureConfig(config, props, 'schema')
}

export const reselects = (config: PostgresConfig): boolean =>
  config['ottla.table.mode'] || config['ottla.reselect.columns']
