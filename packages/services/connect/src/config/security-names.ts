/** An unknown setting is normally a warning. A misspelled security setting is an error, as it drops a safeguard. */
import { isMisspellingOf } from '@ottla/base/similar'
import type { Props } from './read.ts'

const SECURITY_SETTINGS: readonly string[] = [
  'admin.listeners',
  'connector.client.config.override.allowlist',
  'connector.client.config.override.policy',
  'ottla.connector.allowed.addresses',
  'ottla.connector.allowed.paths',
  'rest.extension.classes',
  'sasl.jaas.config',
  'security.protocol',
  'ssl.client.auth',
]

/** Finds the misspellings behind any prefix, such as `producer.` or a cluster alias. */
export function misspelledSecuritySettings(props: Props): [name: string, message: string][] {
  return Object.keys(props).flatMap((name) => {
    const segments = name.split('.')
    const intended = SECURITY_SETTINGS.find((known) =>
      isMisspellingOf(segments.slice(-known.split('.').length).join('.'), known),
    )
    return intended === undefined ? [] : [[name, `The security setting ${name} is unknown. Did you mean ${intended}?`]]
  })
}
