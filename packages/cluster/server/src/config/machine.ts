/** The `ottla.machine.*` settings. */
import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import { MACHINE_NAME_KEY, type Machine, SHARED_REPLICAS_KEY } from '@ottla/protocol'
import { readFlag } from './flag.ts'

export const MACHINE_KEYS: readonly string[] = [MACHINE_NAME_KEY, SHARED_REPLICAS_KEY]

/** undefined if the broker declares no machine. Throws ConfigError. */
export function machineOf(config: BrokerConfig): Machine | undefined {
  const allowsSharedReplicas = readFlag(config, SHARED_REPLICAS_KEY)
  const name = config.properties.get(MACHINE_NAME_KEY)?.trim()
  if (name === undefined) return undefined
  if (/^[\w.:-]{1,255}$/.test(name)) return { name, allowsSharedReplicas }
  throw ConfigError.invalid(MACHINE_NAME_KEY, name, 'expected 1 to 255 letters, digits, or the characters . _ : -')
}
