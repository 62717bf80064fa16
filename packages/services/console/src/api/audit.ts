import type { AllBrokers } from '../brokers/others.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { AuditEntry, AuditList, OwnAudit } from '../operation-types.ts'
import { ownBroker } from './clients.ts'

const OWN_PATH = '/api/broker/audit'
const MAX_ENTRIES = 5000

export const auditRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/audit',
    summary: 'The newest events of the audit logs of all brokers',
    answer: 'AuditList',
    run: async (call): Promise<AuditList> => {
      checkRights(call)
      const { watcher, brokers, clock, signal } = call
      if (brokers === null) return { time: clock.now(), entries: null, topic: null, silent: [] }
      const { cluster } = await watcher.latest()
      const { known, silent } = await brokers.gather(
        cluster,
        OWN_PATH,
        await ownAudit(brokers, cluster.clusterId),
        signal,
      )
      const entries = newestOfEach(known.flatMap((one) => one.entries))
      return { time: clock.now(), entries, topic: brokers.self.auditTopic, silent }
    },
  },
  {
    method: 'GET',
    path: OWN_PATH,
    summary: 'The newest events of the audit log of only this broker',
    answer: 'OwnAudit',
    run: async (call): Promise<OwnAudit> => {
      checkRights(call)
      return await ownAudit(...(await ownBroker(call)))
    },
  },
]

/** If there are too many entries, the principal with the most loses its oldest. */
function newestOfEach(all: readonly AuditEntry[]): AuditEntry[] {
  const newestFirst = (a: AuditEntry, b: AuditEntry): number => b.time - a.time || b.id - a.id
  const shares = Map.groupBy(all.toSorted(newestFirst), ({ result, principal }) => `${result} ${principal}`)
  const ranked = [...shares.values()].flatMap((entries) => entries.map((entry, rank) => ({ entry, rank })))
  ranked.sort((a, b) => a.rank - b.rank)
  return ranked
    .slice(0, MAX_ENTRIES)
    .map(({ entry }) => entry)
    .sort(newestFirst)
}

/** The log names topics and users that the sender may not know otherwise. */
function checkRights({ isAdministrator }: Call): void {
  if (isAdministrator) return
  throw new ApiError(403, 'CLUSTER_AUTHORIZATION_FAILED', 'the audit log needs the permission ALTER for the cluster')
}

async function ownAudit({ self: { id, audit } }: AllBrokers, clusterId: string): Promise<OwnAudit> {
  return { broker: id, clusterId, entries: (await audit()).map((entry) => ({ ...entry, broker: id })) }
}
