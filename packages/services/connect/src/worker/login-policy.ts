/**
 * Restricts the Kafka logins that a connector may configure. OAuth makes the worker post to a URL and pass the response
 * to a broker (CVE-2025-27817), and MSK IAM hands a broker a reusable token for the worker's AWS identity. Both are
 * denied unless the worker's settings allow them, even on a worker without authentication.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { type LoginContext, loadTlsOptions, type PrivilegedLogin, PropertyReader } from '@ottla/client/internal'
import type { ConnectionOptions } from '@ottla/io-node'
import { ConfigError } from '../errors.ts'
import type { WorkerConfig } from './settings.ts'

const TOKEN_URLS_CONFIG = 'ottla.connector.allowed.token.urls'
const IAM_BROKERS_CONFIG = 'ottla.connector.allowed.iam.brokers'
const IAM_IDENTITIES_CONFIG = 'ottla.connector.allowed.iam.identities'

type Grants = Pick<WorkerConfig, typeof TOKEN_URLS_CONFIG | typeof IAM_BROKERS_CONFIG | typeof IAM_IDENTITIES_CONFIG>
/** `trusted` if all connection settings come from the operator's own file. */
export type LoginGrants = Grants | 'trusted'

const NO_GRANTS: Grants = { [TOKEN_URLS_CONFIG]: [], [IAM_BROKERS_CONFIG]: [], [IAM_IDENTITIES_CONFIG]: [] }
const currentGrants = new AsyncLocalStorage<LoginGrants>()

export function withLoginGrants<T>(grants: LoginGrants, work: () => T): T {
  // Tracking async context slows down every promise on older versions of Node.
  const isEmpty = grants !== 'trusted' && grants[TOKEN_URLS_CONFIG].length + grants[IAM_BROKERS_CONFIG].length === 0
  return isEmpty && currentGrants.getStore() === undefined ? work() : currentGrants.run(grants, work)
}

/** The policy for the running connector. Outside `withLoginGrants`, it denies everything. */
export function currentLoginPolicy(): LoginContext['loginPolicy'] {
  const grants = currentGrants.getStore() ?? NO_GRANTS
  return grants === 'trusted' ? grants : (login) => checkLogin(grants, login)
}

function checkLogin(grants: Grants, login: PrivilegedLogin): void {
  const requireListed = (setting: keyof Grants, values: readonly string[], action: string): void => {
    if (values.length > 0 && values.every((value) => grants[setting].includes(value))) return
    throw new ConfigError(`connectors may not ${action} unless ${setting} in the worker's settings allows it`)
  }
  if (login.kind === 'oauth') {
    return requireListed(TOKEN_URLS_CONFIG, [login.tokenEndpointUrl], 'use this token endpoint')
  }
  requireListed(IAM_BROKERS_CONFIG, login.brokers, 'use MSK IAM with these brokers')
  requireListed(IAM_IDENTITIES_CONFIG, [login.identity], 'use this AWS identity')
  if (!login.verifiesBrokers) {
    throw new ConfigError('MSK IAM in a connector requires security.protocol=SASL_SSL and the default ssl.* settings')
  }
}

/** Reads a connector's `ssl.*` client properties. Its keys are untrusted, so the cost of decrypting them is limited. */
export function loadConnectorTls(properties: ReadonlyMap<string, string>): Promise<ConnectionOptions> {
  return loadTlsOptions(new PropertyReader(properties), false)
}
