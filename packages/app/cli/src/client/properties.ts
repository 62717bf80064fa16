/** Converts the properties of Java's clients and of librdkafka to options of Ottla's client. */

import { readFile } from 'node:fs/promises'
import type { KafkaOptions } from '@ottla/client'
import { kafkaOptionsOf as convert } from '@ottla/client/internal'
import { CliError } from '@ottla/host/process'

/** The properties with which a profile names its services for `ottla console` and `ottla sql`. */
export const CONSOLE_URLS = {
  registry: 'console.registry.url',
  connect: 'console.connect.url',
  sql: 'console.sql.url',
} as const

/**
 * Throws CliError for a property that the client does not support. Without it, a command could do something unexpected.
 */
export async function kafkaOptionsOf(properties: ReadonlyMap<string, string>): Promise<KafkaOptions> {
  const ofClient = new Map(properties)
  for (const key of Object.values(CONSOLE_URLS)) ofClient.delete(key)
  try {
    return await convert(ofClient, (path) => readFile(path, 'latin1'))
  } catch (error) {
    throw new CliError((error as Error).message, { exitCode: 2 })
  }
}
