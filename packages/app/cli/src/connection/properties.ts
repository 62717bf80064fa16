/** Converts the properties of Java's clients and of librdkafka to options of Ottla's client. */

import type { KafkaOptions } from '@ottla/client'
import { kafkaOptionsOf as convert } from '@ottla/client/internal'
import { CliError } from '@ottla/host/process'
import { redactResolvedValues, resolveOwnReferences } from '@ottla/io-node/config-providers'
import { printNote } from '../output/print.ts'

/** Properties that hold the URLs of a cluster's services. */
export const CONSOLE_URLS = {
  registry: 'console.registry.url',
  connect: 'console.connect.url',
  connectClusters: 'console.connect.clusters',
  sql: 'console.sql.url',
} as const

export const CONSOLE_READ_ONLY = 'console.read.only'
export const CONSOLE_SERVICE_TOPICS = 'console.service.topics'

/** The prefix of the properties that configure single sign-on for `ottla console`. */
export const CONSOLE_OIDC_PREFIX = 'console.oidc.'

/**
 * Resolves config provider references, or throws ConfigProviderError. Throws CliError for an unsupported property
 * rather than ignoring it.
 */
export async function kafkaOptionsOf(properties: ReadonlyMap<string, string>): Promise<KafkaOptions> {
  const resolved = await resolveOwnReferences(properties)
  const clientProperties = new Map(resolved)
  for (const key of [...Object.values(CONSOLE_URLS), CONSOLE_READ_ONLY, CONSOLE_SERVICE_TOPICS]) {
    clientProperties.delete(key)
  }
  for (const key of resolved.keys()) {
    if (key.startsWith(CONSOLE_OIDC_PREFIX)) clientProperties.delete(key)
  }
  try {
    return await convert(clientProperties, {
      loginPolicy: 'trusted',
      mskSigner: () => import('@ottla/object-store/msk-signer'),
      onWarning: warnOnce,
    })
  } catch (error) {
    throw new CliError(redactResolvedValues((error as Error).message, properties, resolved), { exitCode: 2 })
  }
}

const printedWarnings = new Set<string>()

/** A command may convert the same properties several times. */
export function warnOnce(message: string): void {
  if (!printedWarnings.has(message)) printNote(`warning: ${message}`)
  printedWarnings.add(message)
}
