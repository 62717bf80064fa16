import {
  brokerConfigOf,
  findIgnoredConfig,
  isBrokerKey,
  isJvmOnly,
  isObsolete,
  isStoreConfig,
  noEffectReason,
} from '@ottla/metadata'
import type { DescribedValues, Finding } from './finding.ts'

/** The finding for a config that Apache Kafka defines, if Ottla ignores it. */
export function assessKnownConfig(key: string): Finding[] {
  const entry = findIgnoredConfig(key)
  return entry === undefined ? [] : ignored(key, `${entry.reason}: ${entry.remedy ?? 'no action is needed'}`)
}

/** The finding for a key of server.properties, if Ottla ignores it. */
export function assessStaticConfig(key: string, value: string | null): Finding[] {
  if (value?.trim() === '') return []
  if (isObsolete(key)) return ignored(key, 'Apache Kafka 4.0 removed these configs: delete them')
  if (brokerConfigOf(key) === undefined) {
    if (isBrokerKey(key) && !key.startsWith('listener.name.')) return []
    return ignored(
      key,
      'these are not broker configs of Apache Kafka: correct or delete them, and replace any plugin or vendor feature that reads them',
    )
  }
  const findings = assessKnownConfig(key)
  if (findings.length > 0 || !isJvmOnly(key, value ?? '')) return findings
  return ignored(key, "Ottla cannot run this Java class: use one of Kafka's built-in classes, or delete the config")
}

/** The finding for a dynamic broker config, if Ottla ignores it. */
export function assessDynamicConfig(key: string, value: string | null, properties: DescribedValues): Finding[] {
  if (isStoreConfig(key)) {
    const message =
      'a broker does not start unless it can load these dynamic stores: set all of these values in server.properties too, and check that file on the node'
    return [{ kind: 'unchecked', keys: [key], message }]
  }
  const findings = assessStaticConfig(key, value)
  if (findings.length > 0 || noEffectReason(key) === null) return findings
  if (value !== null && properties.get(key)?.trim() === value.trim()) return []
  const message = 'these are set dynamically, but Ottla treats them as static: copy the values to server.properties'
  return [{ kind: key === 'listeners' ? 'blocker' : 'changed', keys: [key], message }]
}

function ignored(key: string, message: string): Finding[] {
  return [{ kind: 'ignored', keys: [key], message }]
}
