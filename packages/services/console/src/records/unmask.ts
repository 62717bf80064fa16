import type { Kafka } from '@ottla/client'
import { RegistryFallback, unmaskRefusal } from '@ottla/platform'
import { RegistryClient } from '@ottla/schema'
import { authorize } from '../http/authorize.ts'
import { ApiError, type Call } from '../http/route.ts'
import { REGISTRY_TIMEOUT_MS } from '../schemas/timeout.ts'
import type { MaskJob } from '../search/masking.ts'
import { registryConnection } from '../service-address.ts'

export const UNMASK_PARAMETER: Readonly<Record<string, string>> = {
  unmask: '1 shows tagged fields. Requires ALTER_CONFIGS on the topic name `_unmask.TOPIC`',
}

const fallbacks = new WeakMap<Kafka, RegistryFallback>()

/** The masking options for a request. Rejects if the user requests unmasking without permission. */
export async function resolveMasking(call: Call): Promise<Omit<MaskJob, 'topic'>> {
  const { kafka, logger, path, query, user } = call
  const parameter = query.get('unmask')
  if (parameter === null) return { declaredSubjects: await fallbackOf(call).subjects() }
  if (parameter !== '1') throw new ApiError(400, 'INVALID_REQUEST', '`unmask` must be 1')
  authorize(call, 'read-sensitive', 'Unmasking reveals tagged fields')
  const topic = path['topic']!
  const refusal = await unmaskRefusal(kafka, topic, user?.replace(/^User:/, ''))
  if (refusal !== null) throw new ApiError(403, 'MASKED', `You are not authorized to unmask tagged fields: ${refusal}`)
  logger.log('info', 'console: records unmasked', { topic })
  return { isUnmasked: true }
}

function fallbackOf({ kafka, registry, isRegistryConfigured = false, user }: Call): RegistryFallback {
  let fallback = fallbacks.get(kafka)
  if (fallback === undefined) {
    const client = registry === null ? null : new RegistryClient(registryConnection(registry, REGISTRY_TIMEOUT_MS))
    // The denials of authenticated users would fill the audit log.
    fallback = new RegistryFallback(kafka, client, { isConfigured: isRegistryConfigured, mayDescribe: user === null })
    fallbacks.set(kafka, fallback)
  }
  return fallback
}
