import type { AllBrokers } from '../brokers/others.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { AuditList, OwnAudit } from '../operation-types.ts'
import { ownBroker } from './clients.ts'

const OWN_PATH = '/api/broker/audit'
const MAX_ENTRIES = 5000

export const auditRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/audit',
    summary: 'The newest changes, refused requests and failed logins of all brokers',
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
      const entries = known.flatMap((one) => one.entries).sort((a, b) => b.time - a.time || b.id - a.id)
      return { time: clock.now(), entries: entries.slice(0, MAX_ENTRIES), topic: brokers.self.auditTopic, silent }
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

/** The log names topics and users that the sender may not know otherwise. */
function checkRights({ isAdministrator }: Call): void {
  if (isAdministrator) return
  throw new ApiError(403, 'CLUSTER_AUTHORIZATION_FAILED', 'the audit log needs the permission ALTER for the cluster')
}

async function ownAudit({ self: { id, audit } }: AllBrokers, clusterId: string): Promise<OwnAudit> {
  return { broker: id, clusterId, entries: (await audit()).map((entry) => ({ ...entry, broker: id })) }
}
