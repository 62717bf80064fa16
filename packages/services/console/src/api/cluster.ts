import { formatAddress } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import { isUnavailableApi, KafkaError, type LogDirectory, type Quorum } from '@ottla/client'
import { isCaughtUp } from '@ottla/platform'
import type { BrokerRow, ClusterPage, DirectoryRow, QuorumState } from '../api-types.ts'
import type { Call, Route } from '../http/route.ts'
import { type ClusterSnapshot, knownBrokers } from '../watch/snapshot.ts'
import { sum } from '../watch/watcher.ts'

/** After this timeout, the page is served without the controllers' data. */
const CONTROLLER_TIMEOUT_MS = 3000
/**
 * Brokers forward these requests to the controller. If the controller hangs, they must not block the shared connection.
 */
export const CONTROLLER_CALL_OPTIONS = { lane: 'console-controller' } as const

export const clusterRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/cluster',
    permission: 'read',
    operationId: 'getCluster',
    summary: 'The brokers, the controllers, and the features of the cluster',
    responseType: 'ClusterPage',
    run: clusterPage,
  },
]

async function clusterPage({ watcher, kafka, signal, clock }: Call): Promise<ClusterPage> {
  const snapshot = await watcher.latest()
  const admin = kafka.admin()
  const options = { signal, totalTimeoutMs: CONTROLLER_TIMEOUT_MS }
  const [quorum, features] = await Promise.all([
    admin.cluster
      .quorum({ ...options, ...CONTROLLER_CALL_OPTIONS })
      .catch(nullIfUnavailable)
      .catch(catchRetriable),
    admin.cluster.features(options).catch(nullIfUnavailable).catch(catchRetriable),
  ])
  return {
    time: snapshot.time,
    clusterId: snapshot.cluster.clusterId,
    brokers: brokerRows(snapshot),
    directories: snapshot.storage.directories.map(directoryRow),
    quorum: quorum === null || quorum instanceof KafkaError ? null : quorumState(quorum, clock.now()),
    quorumFailure: quorum instanceof KafkaError ? quorum.message : null,
    features: (Array.isArray(features) ? features : []).map(({ name, level, supported }) => ({
      name,
      level,
      highest: supported.max,
    })),
  }
}

/** The cluster is too old, or the user is not authorized. The rest of the page is still useful. */
export function nullIfUnavailable(error: unknown): null {
  if (isUnavailableApi(error)) return null
  throw error
}

function catchRetriable(error: unknown): KafkaError {
  if (error instanceof KafkaError && error.retriable) return error
  throw error
}

function bytesOf(directories: readonly LogDirectory[]): number {
  return sum(directories.flatMap(({ replicas }) => replicas.map(({ bytes }) => bytes)))
}

function diskUsageOf({ totalBytes, usableBytes }: LogDirectory): number | null {
  return totalBytes === null || usableBytes === null || totalBytes === 0 ? null : 1 - usableBytes / totalBytes
}

function directoryRow(directory: LogDirectory): DirectoryRow {
  const { brokerId: broker, path, error, replicas, usableBytes } = directory
  return {
    broker,
    path,
    error,
    replicas: replicas.length,
    bytes: String(bytesOf([directory])),
    freeBytes: usableBytes === null ? null : String(usableBytes),
    disk: diskUsageOf(directory),
  }
}

function brokerRows(snapshot: ClusterSnapshot): BrokerRow[] {
  const { cluster, unresponsiveBrokers, topics, storage } = snapshot
  const measured = new Set(storage.directories.map(({ brokerId }) => brokerId))
  const average = bytesOf(storage.directories) / measured.size
  const partitions = Array.from(topics.values(), ({ info }) => info.partitions).flat()
  return knownBrokers(snapshot).map((id) => {
    const listed = cluster.brokers.find((broker) => broker.id === id)
    const directories = storage.directories.filter(({ brokerId }) => brokerId === id)
    const shares = directories.map(diskUsageOf).filter((share) => share !== null)
    return {
      id,
      address: listed === undefined ? null : formatAddress(listed),
      rack: listed?.rack ?? null,
      isAlive: listed?.isFenced === false,
      isSilent: unresponsiveBrokers.has(id),
      leads: partitions.filter(({ leader }) => leader === id).length,
      replicas: partitions.filter(({ replicas }) => replicas.includes(id)).length,
      bytes: measured.has(id) ? String(bytesOf(directories)) : null,
      skew: measured.has(id) && measured.size > 1 && average > 0 ? bytesOf(directories) / average - 1 : null,
      disk: shares.length === 0 ? null : maxOf(shares),
      broken: directories.filter(({ error }) => error !== null).map(({ path }) => path),
    }
  })
}

function quorumState(quorum: Quorum, now: number): QuorumState {
  const { leaderId, leaderEpoch, voters, observers } = quorum
  const end = voters.find(({ nodeId }) => nodeId === leaderId)?.endOffset ?? 0
  const node = (isVoter: boolean) => (voter: Quorum['voters'][number]) => ({
    id: voter.nodeId,
    isVoter,
    missing: String(Math.max(0, end - voter.endOffset)),
    caughtUpMs: voter.lastCaughtUp === null ? null : Math.max(0, now - voter.lastCaughtUp),
    isCaughtUp: isCaughtUp(quorum, voter),
  })
  return { leader: leaderId, epoch: leaderEpoch, nodes: [...voters.map(node(true)), ...observers.map(node(false))] }
}
