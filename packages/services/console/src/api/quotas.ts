/** The route for client quotas (KIP-546). */
import type { Call, Route } from '../http/route.ts'
import type { QuotaList } from '../operation-types.ts'
import { POLL_OPTIONS } from '../watch/snapshot.ts'

export const quotaRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/quotas',
    permission: 'read',
    summary: 'The quotas of users, client ids and IP addresses. Requires DESCRIBE_CONFIGS on the cluster',
    responseType: 'QuotaList',
    run: listQuotas,
  },
]

const ENTITY_TYPES = ['user', 'client-id', 'ip'] as const

async function listQuotas({ kafka, signal }: Call): Promise<QuotaList> {
  const quotas = await kafka.admin().quotas.list({}, { ...POLL_OPTIONS, signal })
  const rows = quotas.flatMap((quota) => {
    const entity = ENTITY_TYPES.flatMap((type) => {
      const name = quota.entity[type]
      return name === undefined ? [] : [{ type, name }]
    })
    const entityKey = entity.map(({ type, name }) => `${ENTITY_TYPES.indexOf(type)}${name ?? ''}\0`).join('')
    return Object.entries(quota.values).map(([key, value]) => ({
      sortKey: `${entityKey}\0${key}`,
      row: { entity, key, value },
    }))
  })
  // Each broker has its own order, which would shuffle the table between polls.
  rows.sort((a, b) => (a.sortKey < b.sortKey ? -1 : 1))
  return { quotas: rows.map(({ row }) => row) }
}
