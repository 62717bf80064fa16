/** Redacts connector secrets in responses. If a tool sends a redacted config back, the stored secrets are kept. */
import { configReferencesIn, HIDDEN, hidePasswords, isSecretName } from '@ottla/base'
import type { Props } from '../config/read.ts'
import type { Plugins } from '../worker/plugins.ts'

export function withoutSecrets(plugins: Plugins, props: Props): Props {
  const known = plugins.find(props['connector.class'] ?? '')?.config ?? {}
  const redact = (name: string, value: string): string => {
    // A reference only says where the secret is.
    if (configReferencesIn(value)[0]?.text === value) return value
    // Settings survive a change of `connector.class`, so the password settings of every connector are redacted.
    if (plugins.connectors.some(({ config }) => config[name]?.type === 'PASSWORD')) return HIDDEN
    // The worker has no definition for settings of converters, of clients, and of connectors that only other workers
    // have.
    return !Object.hasOwn(known, name) && isSecretName(name) ? HIDDEN : hidePasswords(value)
  }
  // An Apache Kafka worker can store null as a value.
  return Object.fromEntries(Object.entries(props).map(([name, value]) => [name, value && redact(name, value)]))
}

/** Restores the stored value of each redacted setting that was sent back unchanged. */
export function withStoredSecrets(plugins: Plugins, given: Props, stored: Props = {}): Props {
  const redact = withoutSecrets(plugins, stored)
  return Object.fromEntries(
    Object.entries(given).map(([name, value]) => [name, value === redact[name] ? stored[name]! : value]),
  )
}
