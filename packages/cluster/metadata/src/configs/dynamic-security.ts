/** Of the security configs, a running node applies only the keystores and truststores of its listeners. */
import { AUTHORIZER_KEYS } from './broker-config.ts'
import { ConfigError } from './definition.ts'

const SECURITY_CONFIG = /^(listener\.name\.[^.]*\.([^.]*\.)?)?(ssl|sasl|security|authorizer|principal)\./
const STORE_CONFIG =
  /^listener\.name\.[^.A-Z]*\.ssl\.((key|trust)store\.(location|password|type)|key\.password|keystore\.(key|certificate\.chain)|truststore\.certificates)$/
/** These only select a Java implementation, and have no effect in server.properties either. */
const JVM_CONFIG = /ssl\.(protocol|secure\.random\.implementation)$/
/** These tune Kerberos and the renewal of a node's own tokens. A node uses neither, so access is unaffected. */
const UNUSED_LOGIN_CONFIG = /sasl\.(kerberos|login\.refresh)\./

/** True if the config selects a listener's keystore or truststore. */
export function isStoreConfig(name: string): boolean {
  return STORE_CONFIG.test(name)
}

/** True if the config affects authentication or authorization, and a dynamic value for it would be ignored. */
export function isStaticSecurityConfig(name: string): boolean {
  if (isStoreConfig(name) || JVM_CONFIG.test(name) || UNUSED_LOGIN_CONFIG.test(name)) return false
  return AUTHORIZER_KEYS.includes(name) || SECURITY_CONFIG.test(name)
}

/**
 * Throws a ConfigError if a change to a broker's dynamic configs sets a security config that would be ignored. Values
 * that are already stored may be kept or deleted.
 */
export function validateDynamicSecurityConfigs(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): void {
  const ignored = [...after.keys()].filter(
    (name) => isStaticSecurityConfig(name) && after.get(name) !== before.get(name),
  )
  if (ignored.length === 0) return
  throw new ConfigError(
    `Cannot update these security configs dynamically, because Ottla reads them only from server.properties: [${ignored.join(', ')}]`,
  )
}
