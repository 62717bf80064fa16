/** The parameters of a URL are settings of the driver. Those that could change data are not ignored. */

const words = (...lines: readonly string[]): ReadonlySet<string> => new Set(lines.join(' ').split(' '))

/** In each list, the first line is implemented, and the others are about speed and waiting. */
const POSTGRES = words(
  'user password currentSchema ssl sslmode sslcert sslkey sslrootcert options application_name',
  'ApplicationName connectTimeout connect_timeout loginTimeout socketTimeout tcpKeepAlive',
  'reWriteBatchedInserts prepareThreshold defaultRowFetchSize',
)
const MYSQL = words(
  'user password sslMode useSSL requireSSL verifyServerCertificate',
  'allowPublicKeyRetrieval autoReconnect connectTimeout socketTimeout tcpKeepAlive rewriteBatchedStatements',
  'cachePrepStmts prepStmtCacheSize prepStmtCacheSqlLimit useServerPrepStmts useCursorFetch defaultFetchSize',
)
/** These ask for what Ottla does anyway. */
const SAME = words(
  'stringtype=unspecified useunicode=true characterencoding=utf8 characterencoding=utf-8',
  'servertimezone=utc connectiontimezone=utc nullcatalogmeanscurrent=true nulldatabasemeanscurrent=true',
)

/** null if each parameter is implemented or has no effect. */
export function problemOfParameters({ protocol, searchParams }: URL): string | null {
  const known = protocol.startsWith('postgres') ? POSTGRES : MYSQL
  for (const [name, value] of searchParams) {
    if (known.has(name) || SAME.has(`${name}=${value}`.toLowerCase())) continue
    // Any other text may be a part of a password with `&`.
    const shown = value !== '' && /^[a-z]\w*$/i.test(name) ? `the parameter ${name}` : 'a parameter'
    return `Ottla does not support ${shown} in the URL. ${/timezone/i.test(name) ? 'Use db.timezone' : 'Remove it'}`
  }
  return null
}
