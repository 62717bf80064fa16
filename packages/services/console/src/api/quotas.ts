/** The routes for client quotas (KIP-546). */
import { isDeepStrictEqual } from 'node:util'
import { jsonObject, validateInput } from '@ottla/http'
import { checkUserName } from '@ottla/platform/access-names'
import * as v from 'valibot'
import { type Call, type Preview, type Route, throwInvalid } from '../http/route.ts'
import type { QuotaList } from '../operation-types.ts'
import { POLL_OPTIONS } from '../watch/snapshot.ts'
import { completeChange } from './topics.ts'

const ENTITY_TYPES = ['user', 'client-id', 'ip'] as const

const QuotaChange = jsonObject({
  entity: v.pipe(
    v.array(jsonObject({ type: v.picklist(ENTITY_TYPES), name: v.nullable(v.string()) })),
    v.nonEmpty('must name a user, a client id or an IP address'),
    v.check((parts) => new Set(parts.map(({ type }) => type)).size === parts.length, 'must not repeat a type'),
    v.transform((parts) => Object.fromEntries(parts.map(({ type, name }) => [type, name]))),
  ),
  key: v.string(),
  value: v.nullable(v.pipe(v.number(), v.gtValue(0, 'must be greater than 0'))),
})

export const quotaRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/quotas',
    permission: 'read',
    summary: 'The quotas of users, client ids and IP addresses. Requires DESCRIBE_CONFIGS on the cluster',
    responseType: 'QuotaList',
    run: listQuotas,
  },
  {
    method: 'PATCH',
    path: '/api/quotas',
    permission: 'administer',
    summary: 'Sets one quota, or removes it if `value` is null. The body is an entry from the list of quotas',
    responseType: 'Done',
    body: QuotaChange,
    plan: planQuota,
    run: async (call) => {
      const { entity, key, value } = parseChange(call.body)
      await call.kafka.admin().quotas.set(entity, { [key]: value })
      return await completeChange(call, 'quota changed', {
        entity: JSON.stringify(entity),
        key,
        value: value ?? 'none',
      })
    },
  },
]

function parseChange(body: unknown): v.InferOutput<typeof QuotaChange> {
  const change = validateInput(QuotaChange, body)
  const { user } = change.entity
  if (change.value !== null && typeof user === 'string') checkUserName(user, throwInvalid)
  return change
}

async function planQuota({ kafka, body, signal }: Call): Promise<Preview> {
  const { entity, key, value } = parseChange(body)
  // The filter also matches the entities that have further parts.
  const found = await kafka.admin().quotas.list(entity, { signal })
  const before = found.find((quota) => isDeepStrictEqual(quota.entity, entity))?.values[key] ?? null
  if (before === value) return { warnings: ['The quota would not change.'] }
  const after = value === null ? null : String(value)
  return { settings: [{ name: key, before: String(before ?? ''), after, isReset: after === null }], basis: before }
}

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
