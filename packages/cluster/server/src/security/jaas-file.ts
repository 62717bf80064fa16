/** The static JAAS configuration that Apache Kafka reads from `-Djava.security.auth.login.config=FILE`. */
import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import { jaasFilePath, parseJaasFile, unsupportedJaas } from '@ottla/net'
import { jaasKey, jaasOf } from './jaas-settings.ts'
import { listenersInUse, mechanismsInUse } from './listener-security.ts'

/**
 * Fills in each missing `sasl.jaas.config` from the section `LISTENER.KafkaServer` or `KafkaServer` of the JAAS file
 * that `environment` names. The file is read only if a listener needs it. Rejects with a ConfigError, which contains no
 * credentials, unless the whole section can be honoured.
 */
export async function withJaasFile(
  config: BrokerConfig,
  environment: Readonly<Record<string, string | undefined>>,
  readFile: (path: string) => Promise<string>,
): Promise<BrokerConfig> {
  const path = jaasFilePath(environment)
  if (path === undefined) return config
  const missing = listenersInUse(config)
    .flatMap((listener) => mechanismsInUse(config, listener).map((mechanism) => ({ listener, mechanism })))
    .filter(({ listener, mechanism }) => jaasOf(config, listener, mechanism) === null)
  if (missing.length === 0) return config

  const sections = parseJaasFile(await readFile(path))
  if (sections === null) {
    throw new ConfigError(`${path} is malformed: write each section once, as NAME { MODULE required KEY="VALUE"; };`)
  }
  const properties = new Map<string, string>()
  for (const { listener, mechanism } of missing) {
    const names = [`${listener.toLowerCase()}.KafkaServer`, 'KafkaServer']
    const name = names.find((candidate) => sections.has(candidate))
    if (name === undefined) throw new ConfigError(`${path} has no section ${names.join(' or ')}`)
    const entry = entryFor(mechanism, sections.get(name)!, `${name} in ${path}`)
    if (entry !== undefined) properties.set(jaasKey(listener, mechanism), entry)
  }
  return config.withOverrides(properties)
}

function entryFor(mechanism: string, entries: readonly string[], section: string): string | undefined {
  for (const entry of entries) {
    const problem = /\$\{.*\}/.test(entry)
      ? 'refers to a Java system property: replace it with the value.'
      : unsupportedJaas(entry)
    if (problem !== null) throw new ConfigError(`${section} ${problem}`)
  }
  const family = mechanism.split('-')[0]!
  // Both SCRAM mechanisms use the same module, so a file may repeat it.
  const matching = [...new Set(entries)].filter((entry) =>
    entry.split(/\s/)[0]!.toUpperCase().endsWith(`${family}LOGINMODULE`),
  )
  // SCRAM credentials are in the metadata log, so that mechanism needs no module.
  if (matching.length === 1 || (matching.length === 0 && family === 'SCRAM')) return matching[0]
  throw new ConfigError(`${section} must have exactly one login module for the enabled mechanism ${mechanism}`)
}
