/** Decides whether a cluster is healthy. The command line and the console share these rules. */

import { maxOf, pushAll } from '@ottla/base/arrays'
import {
  type Admin,
  isUnavailableApi,
  KafkaError,
  type LogDirectory,
  partial,
  type Quorum,
  type QuorumReplica,
  type TopicInfo,
} from '@ottla/client'
import { broker, describeQuorum, type Engine, findHangingTransactions, topicInfo } from '@ottla/client/internal'
import { hasHiddenTopics } from '@ottla/client/moves'
import {
  describeLostOffsets,
  ErrorCode,
  MetadataRequestType,
  type OpenTransaction,
  type PartitionLoss,
  RETENTION_SUSPENDED_CONFIG,
} from '@ottla/protocol'
import { type OutOfSyncReplica, OutOfSyncReplicas } from './out-of-sync.ts'

export interface HealthProblem {
  readonly kind: 'controller' | 'broker' | 'directory' | 'partition'
  /** For example `controller 2` or `orders-0`. */
  readonly subject: string
  /** A label of one or two words. */
  readonly problem: string
  /** An explanation and a remedy. */
  readonly details: string
  /** Only for `no leader` and `under-replicated`. */
  readonly outOfSync?: readonly OutOfSyncReplica[]
}

type OnSkipped = (check: string, errorName: string) => void

const NO_CONTROLLER: HealthProblem = {
  kind: 'controller',
  subject: 'quorum',
  problem: 'no controller',
  details:
    'has no reachable leader. Start a majority of the controllers. If they have lost their metadata, see `ottla storage recover-quorum --help`',
}

const HIDDEN_TOPICS: HealthProblem = {
  kind: 'partition',
  subject: 'hidden topics',
  problem: 'not checked',
  details: 'may have problems that ACLs conceal. Grant this user DESCRIBE on all topics',
}

const RETENTION_SUSPENDED: HealthProblem = {
  kind: 'directory',
  subject: 'cluster',
  problem: 'retention suspended',
  details: `deletes and compacts nothing in the topics of a metadata recovery, so the disks will fill. Restore their configs with its undo commands, and then run \`ottla config broker default --reset ${RETENTION_SUSPENDED_CONFIG}\``,
}

/** A follower fetches twice a second. If it was not caught up for this many ms, it lags or is down. */
const MAX_VOTER_LAG_MS = 3000
/** A directory is full when its free space is below both limits. */
const MIN_FREE_BYTES = 100e6
const MIN_FREE_RATIO = 0.01
/** On a small disk, the broker's reserve and a single batch exceed that ratio, so a second pair of limits applies. */
const SMALL_DISK_FREE_BYTES = 9 * 1024 * 1024
const SMALL_DISK_FREE_RATIO = 0.1
/** Small strays are normal after a crash or a repair. */
const MAX_STRAY_RATIO = 0.1
const PROBE_OPTIONS = { totalTimeoutMs: 5000 } as const

/** Uses the quorum leader's clock, so client clock skew does not matter. */
export function isCaughtUp({ leaderId, voters }: Quorum, replica: QuorumReplica): boolean {
  const leader = voters.find(({ nodeId }) => nodeId === leaderId)
  if (replica === leader) return true
  const now = leader?.lastCaughtUp ?? maxOf(voters.map(({ lastFetch }) => lastFetch ?? 0))
  return replica.lastCaughtUp !== null && now - replica.lastCaughtUp < MAX_VOTER_LAG_MS
}

/** `isController` reports whether an observer has the controller role. */
function voterProblems(quorum: Quorum, isController: (nodeId: number) => boolean): HealthProblem[] {
  const found = new Map<number, readonly [problem: string, details: string]>()
  for (const voter of quorum.voters.filter((voter) => !isCaughtUp(quorum, voter))) {
    const missing = voter.endOffset < 0 ? 'has not fetched from the leader' : 'is down, or lags behind the leader'
    found.set(voter.nodeId, ['missing voter', `${missing}. Start it, or remove it if it is lost`])
  }
  for (const { nodeId } of quorum.observers.filter((observer) => isCaughtUp(quorum, observer))) {
    const isVoter = quorum.voters.some((voter) => voter.nodeId === nodeId)
    if (isVoter ? !found.has(nodeId) : !isController(nodeId)) continue
    const why = isVoter ? 'has a new disk and does not vote' : 'does not vote'
    const endpoint = isVoter ? '' : ' --endpoint HOST:PORT'
    found.set(nodeId, ['not a voter', `${why}. Run \`ottla cluster add-controller ${nodeId}${endpoint}\``])
  }
  return Array.from(found, ([id, [problem, details]]) => ({
    kind: 'controller',
    subject: `controller ${id}`,
    problem,
    details,
  }))
}

function minFreeBytes(totalBytes: number): number {
  return Math.max(
    Math.min(MIN_FREE_BYTES, totalBytes * MIN_FREE_RATIO),
    Math.min(SMALL_DISK_FREE_BYTES, totalBytes * SMALL_DISK_FREE_RATIO),
  )
}

export function directoryProblems(directories: readonly LogDirectory[]): HealthProblem[] {
  const found = directories.flatMap(
    ({ brokerId, path, error, totalBytes, usableBytes, isSlow, strayBytes = 0 }): HealthProblem[] => {
      const identity = { kind: 'directory', subject: `broker ${brokerId}` } as const
      if (error !== null) {
        return [
          { ...identity, problem: 'directory offline', details: `cannot use the log directory ${path} (${error})` },
        ]
      }
      const problems: HealthProblem[] = []
      if (usableBytes !== null && usableBytes < minFreeBytes(totalBytes ?? 0)) {
        problems.push({ ...identity, problem: 'disk full', details: `has only ${usableBytes} bytes left in ${path}` })
      }
      if (strayBytes > MAX_STRAY_RATIO * (totalBytes ?? Infinity)) {
        const details = `keeps ${strayBytes} bytes of stray logs in ${path}. Run \`ottla storage strays\` on its machine`
        problems.push({ ...identity, problem: 'stray logs', details })
      }
      if (isSlow) {
        const details = `has persistently slow flushes in ${path}. Check the device and its I/O limits`
        problems.push({ ...identity, problem: 'slow disk', details })
      }
      return problems
    },
  )
  for (const id of new Set(
    directories.flatMap(({ brokerId, refusesProducers }) => (refusesProducers ? brokerId : [])),
  )) {
    const details = 'refuses new producers because of ottla.max.producer.ids. Make applications reuse their producers'
    found.push({ kind: 'directory', subject: `broker ${id}`, problem: 'producer limit', details })
  }
  return directories.some(({ isRetentionSuspended }) => isRetentionSuspended) ? [...found, RETENTION_SUSPENDED] : found
}

export interface ReportedLoss extends PartitionLoss {
  readonly brokerId: number
  /** True if the log stays out of service until the loss is accepted. */
  readonly isDamaged: boolean
}

/** The losses that no operator has accepted, including those of replicas that have moved since. */
export function reportedLosses(directories: readonly LogDirectory[]): ReportedLoss[] {
  return directories.flatMap(({ brokerId, replicas, formerLosses = [] }) => [
    ...replicas.flatMap(({ topic, partition, damage, dataLosses = [] }) =>
      dataLosses.map((loss) => ({ ...loss, topic, partition, brokerId, isDamaged: damage !== undefined })),
    ),
    ...formerLosses.map((loss) => ({ ...loss, brokerId, isDamaged: false })),
  ])
}

function* replicaProblems(directories: readonly LogDirectory[]): Generator<HealthProblem> {
  for (const { topic, partition, brokerId, ranges } of reportedLosses(directories)) {
    const details = `on broker ${brokerId} has lost ${describeLostOffsets(ranges)}. Run \`ottla cluster accept-loss --dry-run\``
    yield { kind: 'partition', subject: `${topic}-${partition}`, problem: 'data loss', details }
  }
  for (const { brokerId, replicas } of directories) {
    for (const { topic, partition, damage, tieringProblem } of replicas) {
      const identity = { kind: 'partition', subject: `${topic}-${partition}` } as const
      if (damage !== undefined) {
        yield { ...identity, problem: 'damaged replica', details: `is damaged on broker ${brokerId}: ${damage}` }
      }
      if (tieringProblem !== undefined) {
        yield { ...identity, problem: 'tiered storage', details: `is failing on broker ${brokerId}: ${tieringProblem}` }
      }
    }
  }
}

/**
 * Queries every broker for its log directories and the quorum. Completes within about 30 s after the cluster is
 * described, even if nodes hang. Needs DESCRIBE on the cluster. Throws a KafkaError if no broker responds, and for
 * CLUSTER_AUTHORIZATION_FAILED. With `onSkipped`, a check that the cluster lacks or denies is reported there instead.
 */
export async function checkHealth(engine: Engine, admin: Admin, onSkipped?: OnSkipped): Promise<HealthProblem[]> {
  const { brokers } = await admin.cluster.describe()
  await engine.refresh()
  const running = brokers.filter(({ isFenced }) => !isFenced).map(({ id }) => id)
  const reports = await Promise.all(running.map((id) => probeBroker(engine, admin, id, onSkipped)))
  const responding = reports.filter(({ directories }) => !(directories instanceof KafkaError))
  const problems = await quorumProblems(
    admin,
    brokers,
    reports,
    responding.map(({ id }) => id),
  )
  for (const { id } of brokers.filter(({ isFenced }) => isFenced)) {
    problems.push(brokerProblem(id, 'fenced', 'is down or unhealthy. Start it, or unregister it if it is lost'))
  }
  for (const { id, directories } of reports) {
    if (directories instanceof KafkaError) problems.push(brokerProblem(id, 'no response', directories.message))
  }
  const listed = reports.flatMap(({ directories }) => (directories instanceof KafkaError ? [] : directories))
  pushAll(problems, [...directoryProblems(listed), ...replicaProblems(listed)])
  // A broker that reaches the controller has the newest metadata.
  const source = responding.find((report) => !(report.quorum instanceof KafkaError)) ?? responding[0]
  if (source === undefined) return problems
  const type = MetadataRequestType
  const { topics } = await engine.call(type, type.create({ topics: null }), broker(source.id))
  const infos = topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map((topic) => topicInfo(topic))
  pushAll(problems, await visibilityProblems(admin, source.id, onSkipped))
  const { hanging } = await probeTransactions(
    engine,
    responding.map(({ id }) => id),
  )
  const outOfSync = new OutOfSyncReplicas(listed, running)
  return [
    ...problems,
    ...infos.flatMap((info) => partitionProblems(info, outOfSync)),
    ...hanging.map(hangingTransactionProblem),
  ]
}

async function visibilityProblems(admin: Admin, brokerId: number, onSkipped?: OnSkipped): Promise<HealthProblem[]> {
  try {
    return (await hasHiddenTopics(admin, { brokerId, ...PROBE_OPTIONS })) ? [HIDDEN_TOPICS] : []
  } catch (error) {
    if (onSkipped === undefined || !isUnavailableApi(error)) {
      return [{ ...HIDDEN_TOPICS, details: `cannot be ruled out: ${asProblem(error).message}` }]
    }
    onSkipped(HIDDEN_TOPICS.subject, error.code)
    return []
  }
}

/** Finds the hanging transactions that the brokers can verify. Unlike `findHanging`, it never scans the partitions. */
export function probeTransactions(
  engine: Engine,
  brokerIds: readonly number[],
): ReturnType<typeof findHangingTransactions> {
  return findHangingTransactions(engine, brokerIds, PROBE_OPTIONS)
}

function hangingTransactionProblem({ topic, partition, producerId, firstOffset }: OpenTransaction): HealthProblem {
  const command = `ottla txn abort ${topic} -p ${partition} --producer ${producerId}`
  return {
    kind: 'partition',
    subject: `${topic}-${partition}`,
    problem: 'hanging transaction',
    details: `blocks read_committed consumers at offset ${firstOffset}, with a transaction that no coordinator tracks. Run \`${command}\``,
  }
}

/** Compares the brokers' views of the quorum. Only a `responding` broker can count as cut off. */
export async function quorumProblems(
  admin: Admin,
  brokers: readonly { readonly id: number }[],
  probes: readonly QuorumProbe[],
  responding: readonly number[],
): Promise<HealthProblem[]> {
  const [quorum] = probes
    .flatMap((probe) => (probe.quorum === null || probe.quorum instanceof KafkaError ? [] : probe.quorum))
    .sort((a, b) => b.leaderEpoch - a.leaderEpoch)
  if (quorum === undefined) return probes.every((probe) => probe.quorum !== null) ? [NO_CONTROLLER] : []
  const observing = responding.filter((id) => quorum.voters.every(({ nodeId }) => nodeId !== id))
  const combined = await controllersAmong(admin, observing)
  const cutOff = probes.filter((probe) => probe.quorum instanceof KafkaError && responding.includes(probe.id))
  return [
    ...voterProblems(quorum, (id) => brokers.every((broker) => broker.id !== id) || combined.includes(id)),
    ...cutOff.map(({ id }) => brokerProblem(id, 'cut off', 'cannot reach the active controller')),
  ]
}

/** The brokers that are controllers too. Without DESCRIBE_CONFIGS on the cluster, their roles are unknown. */
export async function controllersAmong(admin: Admin, brokerIds: readonly number[]): Promise<number[]> {
  const resources = brokerIds.map((id) => ({ type: 'broker', name: String(id) }) as const)
  const { succeeded } = await partial(admin.configs.describe(resources, { keys: ['process.roles'], ...PROBE_OPTIONS }))
  return succeeded.filter(({ entries }) => entries[0]?.value?.includes('controller')).map(({ name }) => Number(name))
}

interface QuorumProbe {
  readonly id: number
  /** null in a cluster with ZooKeeper. */
  readonly quorum: Quorum | KafkaError | null
}

interface BrokerProbe extends QuorumProbe {
  readonly directories: readonly LogDirectory[] | KafkaError
}

async function probeBroker(engine: Engine, admin: Admin, id: number, onSkipped?: OnSkipped): Promise<BrokerProbe> {
  const skipIfUnavailable =
    (check: string) =>
    (error: unknown): null => {
      if (onSkipped === undefined || !isUnavailableApi(error)) throw error
      onSkipped(check, error.code)
      return null
    }
  // Either error comes from a broker that responds: it has denied the request, or listed its API versions.
  const [directories, probe] = await Promise.all([
    admin.cluster.logDirectories(id, PROBE_OPTIONS).catch(skipIfUnavailable('disks')).catch(asProblem),
    probeQuorum(engine, id).catch(skipIfUnavailable('controllers')),
  ])
  if (probe?.quorum === null) onSkipped?.('controllers', 'UNSUPPORTED_VERSION')
  return { id, quorum: probe?.quorum ?? null, directories: directories ?? [] }
}

/** Describes the quorum through one broker. Throws CLUSTER_AUTHORIZATION_FAILED. */
export async function probeQuorum(engine: Engine, id: number): Promise<QuorumProbe> {
  // Without a controller, the broker holds this request. It must not block the others.
  const quorum = await describeQuorum(engine, broker(id), { ...PROBE_OPTIONS, lane: 'health' }).catch(asProblem)
  const hasQuorum = !(quorum instanceof KafkaError && quorum.code === 'UNSUPPORTED_VERSION')
  return { id, quorum: hasQuorum ? quorum : null }
}

/** Rethrows authorization failures, which say nothing about cluster health. */
function asProblem(error: unknown): KafkaError {
  if (error instanceof KafkaError && error.code !== 'CLUSTER_AUTHORIZATION_FAILED') return error
  throw error
}

function brokerProblem(id: number, problem: string, details: string): HealthProblem {
  return { kind: 'broker', subject: `broker ${id}`, problem, details }
}

function partitionProblems({ name, partitions }: TopicInfo, outOfSync: OutOfSyncReplicas): HealthProblem[] {
  return partitions
    .filter(({ leader, isr, replicas }) => leader < 0 || isr.length < replicas.length)
    .map((partition) => {
      const { index, leader, isr, replicas } = partition
      const state = `is assigned to ${replicas.length === 1 ? 'broker' : 'brokers'} ${replicas.join(',')}. In sync: ${isr.join(',') || 'none'}`
      return {
        kind: 'partition',
        subject: `${name}-${index}`,
        problem: leader < 0 ? 'no leader' : 'under-replicated',
        details: [state, ...outOfSync.explain(name, [partition])].join('. '),
        outOfSync: outOfSync.of(name, partition),
      }
    })
}
