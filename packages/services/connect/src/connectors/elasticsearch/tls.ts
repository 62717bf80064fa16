import type { ConnectionOptions } from '@ottla/io-node'
import { ConfigError } from '../../errors.ts'
import { allowedPath } from '../../worker/allowlist.ts'
import { loadConnectorTls } from '../../worker/login-policy.ts'
import type { SearchConfig } from './config.ts'

const TLS_CONFIG_PREFIX = 'elastic.https.'

/** Reads `elastic.https.ssl.*`, which are Kafka's client properties. Rejects with a ConfigError. */
export async function loadTlsOptions(config: SearchConfig): Promise<ConnectionOptions | undefined> {
  const properties = new Map<string, string>()
  for (const [name, value] of Object.entries(config)) {
    if (!name.startsWith(TLS_CONFIG_PREFIX) || typeof value !== 'string') continue
    const isPath = name.endsWith('.location') && value !== ''
    properties.set(name.slice(TLS_CONFIG_PREFIX.length), isPath ? allowedPath(value.trim()) : value)
  }
  const tls = await loadConnectorTls(properties).catch((error: Error) => {
    throw new ConfigError(`the settings ${TLS_CONFIG_PREFIX}* are invalid: ${error.message}`)
  })
  if (Object.keys(tls).length === 0) return undefined
  if (config['connection.url'].every((url) => /^https:/i.test(url))) return tls
  throw new ConfigError(`the settings ${TLS_CONFIG_PREFIX}* require every connection.url to begin with https://`)
}
