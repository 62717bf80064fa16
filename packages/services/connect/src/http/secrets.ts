/**
 * Answers hide the secrets of connectors. A tool can send such a response back, and the connector keeps its secrets.
 */
import { configReferencesIn, HIDDEN, hidePasswords, isSecretName } from '@ottla/base'
import type { Props } from '../config/read.ts'
import type { Plugins } from '../worker/plugins.ts'

export function withoutSecrets(plugins: Plugins, props: Props): Props {
  const known = plugins.find(props['connector.class'] ?? '')?.config ?? {}
  const shown = (name: string, value: string): string => {
    // A reference only says where the secret is.
    if (configReferencesIn(value)[0]?.text === value) return value
    // A setting stays when `connector.class` changes, so the passwords of all connectors count.
    if (plugins.connectors.some(({ config }) => config[name]?.type === 'PASSWORD')) return HIDDEN
    // The worker has no definition for settings of converters, of clients, and of connectors that only other workers
    // have.
    return !Object.hasOwn(known, name) && isSecretName(name) ? HIDDEN : hidePasswords(value)
  }
  // A worker of Apache Kafka can store null as a value.
  return Object.fromEntries(Object.entries(props).map(([name, value]) => [name, value && shown(name, value)]))
}

/** Puts the stored value in place of each hidden one that comes back unchanged. */
export function withStoredSecrets(plugins: Plugins, given: Props, stored: Props = {}): Props {
  const shown = withoutSecrets(plugins, stored)
  return Object.fromEntries(
    Object.entries(given).map(([name, value]) => [name, value === shown[name] ? stored[name]! : value]),
  )
}
