import { findAuditTopic, readUses } from '@ottla/platform'
import type { AllBrokers } from '../brokers/all-brokers.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { AuditEntry, AuditList, OwnAudit, TopicUsage } from '../operation-types.ts'
import { requireLocalBroker } from './clients.ts'

const BROKER_AUDIT_PATH = '/api/broker/audit'
const MAX_ENTRIES = 5000
/** After this timeout, the response contains partial results and a warning. */
const USAGE_TIMEOUT_MS = 25_000

export const auditRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/audit',
    permission: 'read-sensitive',
    summary: 'Recent audit events from all brokers',
    responseType: 'AuditList',
    run: async (call): Promise<AuditList> => {
      checkRights(call)
      const { watcher, brokers, clock, signal } = call
      if (brokers === null) return { time: clock.now(), entries: null, topic: null, silent: [] }
      const { cluster } = await watcher.latest()
      const { known, silent } = await brokers.gather(
        cluster,
        BROKER_AUDIT_PATH,
        await localAudit(brokers, cluster.clusterId),
        signal,
      )
      const entries = newestPerPrincipal(known.flatMap((state) => state.entries))
      return { time: clock.now(), entries, topic: brokers.self.auditTopic, silent }
    },
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/usage',
    permission: 'read-sensitive',
    summary: 'The users who produced to or consumed from a topic. Requires READ on the audit topic',
    query: { days: 'The number of days to include. Default: 7' },
    responseType: 'TopicUsage',
    run: async ({ kafka, brokers, clock, path, query, signal }): Promise<TopicUsage> => {
      const days = Number(query.get('days') ?? 7)
      if (!(days > 0 && days <= 3660)) {
        throw new ApiError(400, 'INVALID_REQUEST', 'days must be greater than 0 and at most 3660')
      }
      const auditTopic = brokers === null ? await findAuditTopic(kafka) : brokers.self.auditTopic
      if (auditTopic === null) return { uses: null, warnings: [] }
      const sinceMs = Math.floor(clock.now() - days * 86_400_000)
      const limit = AbortSignal.any([signal, AbortSignal.timeout(USAGE_TIMEOUT_MS)])
      return await readUses(kafka, { auditTopic, topic: path['topic'], sinceMs, signal: limit })
    },
  },
  {
    method: 'GET',
    path: BROKER_AUDIT_PATH,
    permission: 'read-sensitive',
    summary: 'Recent audit events from this broker',
    responseType: 'OwnAudit',
    run: async (call): Promise<OwnAudit> => {
      checkRights(call)
      return await localAudit(...(await requireLocalBroker(call)))
    },
  },
]

/** If there are too many entries, the principal with the most loses its oldest. */
function newestPerPrincipal(all: readonly AuditEntry[]): AuditEntry[] {
  const newestFirst = (a: AuditEntry, b: AuditEntry): number => b.time - a.time || b.id - a.id
  const shares = Map.groupBy(all.toSorted(newestFirst), ({ result, principal }) => `${result} ${principal}`)
  const ranked = [...shares.values()].flatMap((entries) => entries.map((entry, rank) => ({ entry, rank })))
  ranked.sort((a, b) => a.rank - b.rank)
  return ranked
    .slice(0, MAX_ENTRIES)
    .map(({ entry }) => entry)
    .sort(newestFirst)
}

/** The audit log reveals topics and principals that the caller may not be authorized to see. */
function checkRights({ isAdministrator }: Call): void {
  if (isAdministrator) return
  throw new ApiError(403, 'CLUSTER_AUTHORIZATION_FAILED', 'reading the audit log requires ALTER on the cluster')
}

async function localAudit({ self: { id, audit } }: AllBrokers, clusterId: string): Promise<OwnAudit> {
  return { broker: id, clusterId, entries: (await audit()).map((entry) => ({ ...entry, broker: id })) }
}
