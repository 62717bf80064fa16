/** The `ottla.machine.*` settings. */
import { type BrokerConfig, ConfigError } from '@ottla/metadata'
import { MACHINE_NAME_KEY, type Machine, SHARED_REPLICAS_KEY } from '@ottla/protocol'
import { readFlag } from './flag.ts'

export const BROKER_COUNT_KEY = 'ottla.machine.brokers'
export const PORT_STEP_KEY = 'ottla.machine.port.step'
export const MACHINE_KEYS: readonly string[] = [MACHINE_NAME_KEY, SHARED_REPLICAS_KEY, BROKER_COUNT_KEY, PORT_STEP_KEY]

/** How many brokers `ottla start` runs, and how far apart their ports are. Throws ConfigError. */
export function machineLayoutOf({ properties }: BrokerConfig): { readonly brokers: number; readonly portStep: number } {
  const read = (key: string, fallback: number, max: number): number => {
    const value = properties.get(key)?.trim() ?? String(fallback)
    if (/^[1-9]\d*$/.test(value) && Number(value) <= max) return Number(value)
    throw ConfigError.invalid(key, value, `expected a number from 1 to ${max}`)
  }
  return { brokers: read(BROKER_COUNT_KEY, 1, 64), portStep: read(PORT_STEP_KEY, 100, 10_000) }
}

/** undefined if the broker declares no machine. Throws ConfigError. */
export function machineOf(config: BrokerConfig): Machine | undefined {
  const allowsSharedReplicas = readFlag(config, SHARED_REPLICAS_KEY)
  const name = config.properties.get(MACHINE_NAME_KEY)?.trim()
  if (name === undefined) return undefined
  if (/^[\w.:-]{1,255}$/.test(name)) return { name, allowsSharedReplicas }
  throw ConfigError.invalid(MACHINE_NAME_KEY, name, 'expected 1 to 255 letters, digits, or the characters . _ : -')
}
