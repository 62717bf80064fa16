import { type ClientQuotaEntity, type ClientQuotaImage, clientQuotaKey } from './image/client-quotas.ts'

export type QuotaKey = 'producer_byte_rate' | 'consumer_byte_rate' | 'request_percentage' | 'controller_mutation_rate'

export interface ClientLimit {
  readonly limit: number
  /** Clients with the same key share the quota. */
  readonly sharedBy: string
}

/** The quotas of all entities, by `clientQuotaKey`. */
interface QuotaEntities {
  get(key: string): ClientQuotaImage | undefined
}

/**
 * Resolves a client's quota. The most specific entity wins: user and client id, then user, then client id, with names
 * before defaults. A user's quota is shared by all of that user's clients.
 */
export function limitOfClient(
  entities: QuotaEntities,
  key: QuotaKey,
  user: string,
  clientId: string,
): ClientLimit | null {
  for (const entity of entitiesOf(user, clientId)) {
    const limit = entities.get(clientQuotaKey(entity))?.quotas.get(key)
    if (limit === undefined) continue
    // Older Kafka versions accept NaN and treat it as unlimited.
    if (Number.isNaN(limit)) return null
    const sharedBy = JSON.stringify([entity.has('user') ? user : null, entity.has('client-id') ? clientId : null])
    return { limit, sharedBy }
  }
  return null
}

/** The name of the user in quotas: `alice` for the principal `User:alice`. */
export function userOf(principal: string): string {
  return principal.slice(principal.indexOf(':') + 1)
}

function entitiesOf(user: string, clientId: string): ClientQuotaEntity[] {
  const both = (userName: string | null, clientName: string | null): ClientQuotaEntity =>
    new Map([
      ['user', userName],
      ['client-id', clientName],
    ])
  return [
    both(user, clientId),
    both(user, null),
    new Map([['user', user]]),
    both(null, clientId),
    both(null, null),
    new Map([['user', null]]),
    new Map([['client-id', clientId]]),
    new Map([['client-id', null]]),
  ]
}
