/** Validates the driver parameters of a JDBC URL. Those that could affect data are never ignored. */

const wordSet = (...lines: readonly string[]): ReadonlySet<string> => new Set(lines.join(' ').split(' '))

/** The first line of each list is implemented. The others only tune performance and timeouts. */
const POSTGRES_PARAMETERS = wordSet(
  'user password currentSchema ssl sslmode sslcert sslkey sslrootcert options application_name',
  'ApplicationName connectTimeout connect_timeout loginTimeout socketTimeout tcpKeepAlive',
  'reWriteBatchedInserts prepareThreshold defaultRowFetchSize',
)
const MYSQL_PARAMETERS = wordSet(
  'user password sslMode useSSL requireSSL verifyServerCertificate',
  'allowPublicKeyRetrieval autoReconnect connectTimeout socketTimeout tcpKeepAlive rewriteBatchedStatements',
  'cachePrepStmts prepStmtCacheSize prepStmtCacheSqlLimit useServerPrepStmts useCursorFetch defaultFetchSize',
)
/** These values match Ottla's behaviour anyway. */
const IMPLIED_VALUES = wordSet(
  'stringtype=unspecified useunicode=true characterencoding=utf8 characterencoding=utf-8',
  'servertimezone=utc connectiontimezone=utc nullcatalogmeanscurrent=true nulldatabasemeanscurrent=true',
)

/** null if each parameter is implemented or has no effect. */
export function validateUrlParameters({ protocol, searchParams }: URL): string | null {
  const known = protocol.startsWith('postgres') ? POSTGRES_PARAMETERS : MYSQL_PARAMETERS
  for (const [name, value] of searchParams) {
    if (known.has(name) || IMPLIED_VALUES.has(`${name}=${value}`.toLowerCase())) continue
    // Any other text may be a part of a password with `&`.
    const shown = value !== '' && /^[a-z]\w*$/i.test(name) ? `parameter ${name}` : 'a parameter'
    return `Ottla does not support ${shown} in the URL. ${/timezone/i.test(name) ? 'Use db.timezone' : 'Remove it'}`
  }
  return null
}

/** The mode names of MariaDB's driver, and the legacy values of MySQL's. */
const MYSQL_TLS_MODES: Readonly<Record<string, string>> = {
  disable: 'disabled',
  false: 'disabled',
  trust: 'required',
  true: 'required',
  'verify-ca': 'verify_ca',
  'verify-full': 'verify_identity',
}

export function mySqlTlsMode(parameters: URLSearchParams): string {
  const isSet = (name: string, value: string): boolean => parameters.get(name)?.toLowerCase() === value
  const legacyMode = isSet('verifyServerCertificate', 'true')
    ? 'verify_ca'
    : isSet('requireSSL', 'true')
      ? 'required'
      : 'preferred'
  const mode = parameters.get('sslMode')?.toLowerCase() ?? (isSet('useSSL', 'false') ? 'disabled' : legacyMode)
  return MYSQL_TLS_MODES[mode] ?? mode
}

export const POSTGRES_TLS_FILES = ['sslrootcert', 'sslcert', 'sslkey'] as const

/** The mode that the driver applies to a URL, or null if the URL does not mention TLS. */
export function postgresTlsMode(parameters: URLSearchParams): string | null {
  const mode = parameters.get('sslmode')
  if (mode !== null) return mode === 'require' && parameters.has('sslrootcert') ? 'verify-ca' : mode
  const ssl = parameters.get('ssl') ?? 'false'
  const usesTls = !['false', '0'].includes(ssl) || POSTGRES_TLS_FILES.some((name) => parameters.has(name))
  return usesTls ? 'verify-full' : null
}
