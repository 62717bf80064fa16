/** Routes for connected clients. */
import { type BrokerLocalState, type ClientList, type ClientRow, type ClientTraffic } from '../api-types.ts'
import type { AllBrokers } from '../brokers/all-brokers.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { ClusterSnapshot } from '../watch/snapshot.ts'

export const clientRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/clients',
    permission: 'read',
    summary: 'The clients that are connected to the brokers',
    responseType: 'ClientList',
    run: async (call): Promise<ClientList> => {
      const snapshot = await call.watcher.latest()
      const localState = await call.brokers?.gatherState(snapshot.cluster, call.signal)
      if (localState == null) return { time: snapshot.time, clients: null, silent: [] }
      return { time: snapshot.time, clients: clientRows(localState.known, snapshot), silent: localState.silent }
    },
  },
  {
    method: 'GET',
    path: '/api/broker',
    permission: 'read',
    summary: 'Broker-local state: open connections and the in-flight records of share groups',
    responseType: 'BrokerLocalState',
    run: async (call): Promise<BrokerLocalState> => {
      const [brokers, clusterId] = await requireLocalBroker(call)
      return await brokers.own(clusterId)
    },
  },
]

/** For the routes that brokers call on each other. */
export async function requireLocalBroker({ kafka, brokers }: Call): Promise<[brokers: AllBrokers, clusterId: string]> {
  if (brokers !== null) return [brokers, (await kafka.admin().cluster.describe()).clusterId]
  const message = 'this endpoint requires the built-in console of a broker, and DESCRIBE on the cluster'
  throw new ApiError(403, 'CLUSTER_AUTHORIZATION_FAILED', message)
}

/** One row for all connections of a client from one address. */
function clientRows(localState: readonly BrokerLocalState[], { groups }: ClusterSnapshot): ClientRow[] {
  const rows = new Map<string, ClientRow>()
  const all = localState.flatMap(({ broker, connections }) =>
    connections.map((connection) => ({ ...connection, broker })),
  )
  for (const { id, software, version, host, principal, since, writes, rates, traffic, isThrottled, broker } of all) {
    const key = JSON.stringify([id, software, version, host, principal])
    const row: ClientRow = rows.get(key) ?? {
      id,
      software: software === 'unknown' ? '' : `${software} ${version}`,
      host,
      principal,
      connections: 0,
      brokers: [],
      since,
      writes: [],
      rates: null,
      traffic: null,
      isThrottled: false,
      groups: groupsOf(id, groups),
    }
    rows.set(key, {
      ...row,
      connections: row.connections + 1,
      brokers: [...new Set([...row.brokers, broker])],
      since: Math.min(since, row.since),
      writes: [...new Set([...row.writes, ...writes])].sort(),
      rates: rates === null ? row.rates : [...(row.rates ?? []), ...rates],
      traffic: addTraffic(row.traffic, traffic),
      isThrottled: isThrottled || row.isThrottled,
    })
  }
  return [...rows.values()].sort((a, b) => (a.id < b.id ? -1 : 1))
}

function addTraffic(a: ClientTraffic | null, b: ClientTraffic | null): ClientTraffic | null {
  if (a === null || b === null) return a ?? b
  return { requests: a.requests + b.requests, bytesIn: a.bytesIn + b.bytesIn, bytesOut: a.bytesOut + b.bytesOut }
}

function groupsOf(clientId: string, groups: ClusterSnapshot['groups']): string[] {
  return Array.from(groups.values())
    .filter(({ members }) => members.some((member) => member.clientId === clientId))
    .map(({ groupId }) => groupId)
}
