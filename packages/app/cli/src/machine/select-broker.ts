/** Lets the `ottla storage` commands work on any of a machine's brokers. */
import { CONFIG_OPTION } from '@ottla/base'
import type { BrokerConfig } from '@ottla/metadata'
import { readConfig } from '../node/config-file.ts'
import { brokerWithId } from './layout.ts'

export interface BrokerSelection {
  readonly config: string
  readonly broker?: string
}

/** Throws like `readConfig`. */
export async function readBrokerConfig({ config, broker }: BrokerSelection): Promise<BrokerConfig> {
  const first = await readConfig(config)
  return broker === undefined ? first : brokerWithId(first, broker)
}

/** Makes the commands that a message suggests select this broker, instead of the machine's first one. */
export function withBrokerOption(text: string, id: number): string {
  return text.replaceAll(CONFIG_OPTION, `--broker ${id} ${CONFIG_OPTION}`)
}
