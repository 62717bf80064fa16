/**
 * Describes the changes that a decision makes to brokers and partitions. Records carry no cause, so only the active
 * controller logs them, when it commits them. Replaying the metadata log therefore repeats nothing.
 */
import type { LogLevel } from '@ottla/base'
import { changedPartition, LEADER_NONE, LEADER_RECOVERING, type PartitionRegistration } from '@ottla/metadata'
import type { BrokerHeartbeatRequest, MetadataRecord, MetadataRecords } from '@ottla/protocol'
import type { ControllerState } from './state.ts'

export interface Cause {
  readonly reason: string
  /** Replaces `reason` for individual partition changes. */
  readonly reasons?: ReadonlyMap<MetadataRecord, string>
  /** A failure makes warnings of fenced brokers and offline partitions, which are routine during a shutdown. */
  readonly isFailure?: boolean
}

type Line = readonly [level: LogLevel, message: string, fields: Readonly<Record<string, unknown>>]

/** Call this before the records are replayed. Brokers come first, because their changes explain the others. */
export function describeChanges(state: ControllerState, records: readonly MetadataRecord[], cause: Cause): Line[] {
  const lines = records.flatMap((entry) => brokerLines(entry, cause))
  for (const entry of records) {
    if (entry.type !== 'PartitionChangeRecord') continue
    const reason = cause.reasons?.get(entry) ?? cause.reason
    for (const line of partitionLines(state, entry.record, { ...cause, reason })) lines.push(line)
  }
  return lines
}

/** Call this before the heartbeat's records are replayed. */
export function heartbeatCause(state: ControllerState, request: BrokerHeartbeatRequest): Cause {
  const { brokerId, wantShutDown, wantFence, offlineLogDirs } = request
  if (wantShutDown) return { reason: `broker ${brokerId} is shutting down` }
  if (wantFence) return { reason: `broker ${brokerId} asked to be fenced; see its log`, isFailure: true }
  if (offlineLogDirs.length > 0 && state.isActive(brokerId)) {
    return { reason: `a log directory of broker ${brokerId} failed`, isFailure: true }
  }
  return { reason: `broker ${brokerId} is available` }
}

function brokerLines({ type, record }: MetadataRecord, { reason, isFailure = false }: Cause): Line[] {
  if (type === 'RegisterBrokerRecord') {
    return [['info', 'registered a broker', { broker: record.brokerId, epoch: record.brokerEpoch }]]
  }
  if (type === 'UnregisterBrokerRecord') return [['info', 'unregistered a broker', { broker: record.brokerId }]]
  if (type !== 'BrokerRegistrationChangeRecord') return []
  const broker = record.brokerId
  if (record.fenced > 0) return [[isFailure ? 'warn' : 'info', 'fenced a broker', { broker, reason }]]
  if (record.fenced < 0) return [['info', 'unfenced a broker', { broker }]]
  return record.inControlledShutdown > 0 ? [['info', 'a broker began a controlled shutdown', { broker }]] : []
}

function* partitionLines(
  state: ControllerState,
  record: MetadataRecords['PartitionChangeRecord'],
  { reason, isFailure = false }: Cause,
): Generator<Line> {
  const topic = state.topics.get(record.topicId)!
  const before = topic.partitions.get(record.partitionId)!
  const after = changedPartition(before, record)
  const subject = { topic: topic.name, partition: record.partitionId }

  const reassignment = describeReassignment(before, after)
  if (reassignment !== null) {
    const moves = { adding: listOf(after.addingReplicas), removing: listOf(after.removingReplicas) }
    const replicas = { replicas: listOf(after.replicas), previousReplicas: listOf(before.replicas) }
    yield ['info', reassignment, { ...subject, ...replicas, ...moves }]
  }

  const added = listOf(after.isr.filter((id) => !before.isr.includes(id)))
  const removed = listOf(before.isr.filter((id) => !after.isr.includes(id)))
  const { leader, leaderEpoch } = after
  const fields = { ...subject, reason: reassignment ?? reason, isr: after.isr.join(), added, removed, leader }
  if (leader === before.leader) {
    if (removed !== undefined) yield ['info', 'ISR shrank', fields]
    else if (added !== undefined) yield ['info', 'ISR expanded', fields]
    return
  }
  const election = { ...fields, previousLeader: before.leader, leaderEpoch }
  if (leader === LEADER_NONE) {
    yield [isFailure ? 'warn' : 'info', 'partition is offline', election]
  } else if (record.leaderRecoveryState === LEADER_RECOVERING) {
    yield ['warn', 'leader changed in an unclean election; records may be lost', election]
  } else {
    yield ['info', 'leader changed', election]
  }
}

function describeReassignment(before: PartitionRegistration, after: PartitionRegistration): string | null {
  const lists = ['replicas', 'addingReplicas', 'removingReplicas'] as const
  if (lists.every((list) => before[list].join() === after[list].join())) return null
  if (after.addingReplicas.length > 0 || after.removingReplicas.length > 0) return 'reassignment started'
  const isAbandoned =
    before.addingReplicas.some((id) => !after.replicas.includes(id)) ||
    before.removingReplicas.some((id) => after.replicas.includes(id))
  return isAbandoned ? 'reassignment cancelled' : 'reassignment completed'
}

function listOf(brokerIds: readonly number[]): string | undefined {
  return brokerIds.length === 0 ? undefined : brokerIds.join()
}
