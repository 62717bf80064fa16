/** Detects cluster problems that need an operator's attention. */
import { directoryProblems, type HealthProblem, type OutOfSyncReplicas, reportedLosses } from '@ottla/platform'
import { describeLostOffsets } from '@ottla/protocol'
import type { Problem } from '../api-types.ts'
import {
  activityOf,
  groupTrend,
  lagThresholdMs,
  MIN_LAG_THRESHOLD_MS,
  mayBeStalled,
  statusOf,
  timeLagOf,
  totalLag,
} from './group-status.ts'
import { HOT_PARTITION_FACTOR, HOT_PARTITION_MIN_RATE, hotPartitionProblem } from './hot-partition.ts'
import { MAX_MIRROR_LAG_MS, MIRROR_CONTACT_TIMEOUT_MS } from './mirror-watch.ts'
import { type ClusterSnapshot, deadBrokers, type GroupState, outOfSyncReplicas, type TopicState } from './snapshot.ts'
import { STALLED_UPLOAD_MS } from './tier-watch.ts'
import { maxDiskUsage, type Watcher } from './watcher.ts'

/** A problem that is visible through the brokers. Connector problems come from a Connect worker. */
export interface ClusterProblem extends Problem {
  readonly kind: Exclude<Problem['kind'], 'connector'>
}

const FULL_DISK_RATIO = 0.9
const MAX_LISTED_LOSSES = 3

/** The user-facing description of each rule below. */
export const PROBLEM_CONDITIONS: Readonly<Record<ClusterProblem['kind'], string>> = {
  broker: 'A broker is unresponsive or fenced',
  controller:
    'The quorum has no leader, a voter is missing, a controller is not a voter, or a broker cannot reach the quorum',
  directory: 'A log directory is offline, full or slow, or holds large stray logs',
  offline: 'A partition has no leader',
  replicas: 'A partition has fewer in-sync replicas than assigned replicas',
  disk: `A disk is ${FULL_DISK_RATIO * 100} % full`,
  behind: `The oldest unread record of a group is ${MIN_LAG_THRESHOLD_MS / 1000} s old. Streams and Connect have higher thresholds`,
  stopped: `A group has lost its last member and has unread records, or has no members and its oldest unread record is ${MIN_LAG_THRESHOLD_MS / 1000} s old`,
  'failed-records': 'A dead letter topic has records that are neither redriven nor deleted',
  'data-loss': 'A partition has lost records, and no operator has accepted the loss',
  damage: 'A broker has found damage in a replica',
  tiering: 'A broker cannot upload, verify or read a segment in the object store',
  uploads: `The upload of a segment to the object store has not succeeded for ${STALLED_UPLOAD_MS / 60_000} minutes`,
  'hanging-transaction': 'A partition has an open transaction that no coordinator tracks. Requires Ottla brokers',
  'long-transaction': 'A transaction has blocked read_committed consumers for 75 s. Requires Ottla brokers',
  'hot-partition': `A partition receives ${HOT_PARTITION_MIN_RATE} records/s, and ${HOT_PARTITION_FACTOR} times the average of its topic's other partitions`,
  'mirror-failed': 'A mirrored partition has failed',
  'mirror-waiting': 'A mirrored partition is waiting, or a mirror cannot copy a selected resource',
  'mirror-lag': `Mirror lag has reached ${MAX_MIRROR_LAG_MS / 1000} s`,
  'mirror-contact': `The source of a mirror has not responded for ${MIRROR_CONTACT_TIMEOUT_MS / 1000} s`,
}

/** Most severe first. */
export function detectProblems(snapshot: ClusterSnapshot, watcher: Watcher): ClusterProblem[] {
  const outOfSync = outOfSyncReplicas(snapshot)
  const found = [
    ...dataLossProblems(snapshot),
    ...deadBrokers(snapshot).map(deadBrokerProblem),
    ...Array.from(snapshot.unresponsiveBrokers, ([id, { since }]) => silentBrokerProblem(id, since)),
    ...watcher.quorum.problems.map((problem) => nodeProblem('controller', problem)),
    ...directoryProblems(snapshot.storage.directories).map((problem) => nodeProblem('directory', problem)),
    ...Array.from(snapshot.topics.values(), (topic) => topicProblem(topic, outOfSync)).filter(
      (problem) => problem !== null,
    ),
    ...replicaProblems(snapshot, 'damage', 'damage'),
    ...replicaProblems(snapshot, 'tiering', 'tieringProblem'),
    ...Array.from(snapshot.groups.values(), (group) => groupProblem(group, snapshot, watcher)).filter(
      (problem) => problem !== null,
    ),
    ...Array.from(snapshot.topics.values(), (topic) => failedRecordsProblem(topic, watcher)).filter(
      (problem) => problem !== null,
    ),
    ...[...snapshot.topics.values()].flatMap((topic) => watcher.tiers.problemOf(topic, snapshot) ?? []),
    ...watcher.transactions.problems(snapshot),
    ...[...snapshot.topics.values()].flatMap(
      (topic) => hotPartitionProblem(topic, watcher.partitionWrites, snapshot.time) ?? [],
    ),
    ...watcher.mirrors.problems,
  ]
  const full = maxDiskUsage(snapshot)
  if (full !== null && full >= FULL_DISK_RATIO) {
    const text = `A disk is ${Math.round(full * 100)} % full. Brokers reject writes when no space is left.`
    found.push({
      kind: 'disk',
      isBad: false,
      subject: '',
      text,
      since: watcher.history.aboveSince('disk', FULL_DISK_RATIO),
    })
  }
  return found.sort((a, b) => Number(b.isBad) - Number(a.isBad))
}

/** Describes the checks that could not run, each with its reason. */
export function describeUnchecked({ storage, groups }: ClusterSnapshot, watcher: Watcher): string[] {
  const { quorum, visibility } = watcher
  const unchecked = quorum.failure === null ? [] : [`the controller quorum (${quorum.failure})`]
  for (const [reason, ids] of Map.groupBy(storage.brokers, (id) => storage.failures.get(id))) {
    if (reason === undefined) continue
    const brokers = `${ids.length === 1 ? 'broker' : 'brokers'} ${ids.join(', ')}`
    unchecked.push(`disks, replica damage and tiered storage on ${brokers} (${reason})`)
  }
  const unknown = [...groups.values()].filter(({ lag, topics }) => lag === null && topics.length > 0).length
  if (unknown > 0) unchecked.push(`the lag of ${unknown} ${unknown === 1 ? 'group' : 'groups'} (no response)`)
  const undecided = [...groups.values()].filter((group) => mayBeStalled(group, watcher.history)).length
  if (undecided > 0) {
    const subject = undecided === 1 ? '1 group with unread records is' : `${undecided} groups with unread records are`
    unchecked.push(`whether ${subject} stalled (needs READ on the topics, and valid record timestamps)`)
  }
  if (visibility.failure !== null) unchecked.push(`whether ACLs hide any topics (${visibility.failure})`)
  else if (visibility.hasHiddenTopics) unchecked.push('the topics that ACLs hide (needs DESCRIBE on all topics)')
  return unchecked
}

function nodeProblem(kind: 'controller' | 'directory', { subject, details }: HealthProblem): ClusterProblem {
  return { kind, isBad: true, subject, text: `${details.replaceAll('`', '')}.`, since: null }
}

function dataLossProblems({ storage, topics }: ClusterSnapshot): ClusterProblem[] {
  const affected = reportedLosses(storage.directories)
    .filter(({ topic }) => topics.has(topic))
    .sort((a, b) => a.partition - b.partition)
  return Array.from(
    Map.groupBy(affected, ({ topic }) => topic),
    ([subject, reports]) => {
      const losses = new Set(
        reports.map(({ partition, ranges }) => `Partition ${partition}: ${describeLostOffsets(ranges)}.`),
      )
      const listed = [...losses].slice(0, MAX_LISTED_LOSSES).join(' ')
      const scope = losses.size > MAX_LISTED_LOSSES ? `all ${losses.size} losses` : 'the loss'
      const text = `has lost records. ${listed} Review ${scope} with ottla cluster accept-loss.`
      return { kind: 'data-loss', isBad: true, subject, text, since: null }
    },
  )
}

/** One problem per topic, because an outage of the object store affects all its partitions. */
function replicaProblems(
  { storage, topics }: ClusterSnapshot,
  kind: 'damage' | 'tiering',
  field: 'damage' | 'tieringProblem',
): ClusterProblem[] {
  const affected = storage.directories.flatMap(({ brokerId, replicas }) =>
    replicas
      .filter((replica) => replica[field] !== undefined && topics.has(replica.topic))
      .map((replica) => ({ ...replica, brokerId })),
  )
  return Array.from(
    Map.groupBy(affected, ({ topic }) => topic),
    ([subject, replicas]) => {
      const { partition, brokerId, [field]: reason } = replicas[0]!
      const symptom = kind === 'damage' ? 'is damaged' : 'has a tiered storage failure'
      const extent = replicas.length > 1 ? ` ${replicas.length} replicas are affected.` : ''
      const text = `${symptom} in partition ${partition} on broker ${brokerId}: ${reason}.${extent}`
      return { kind, isBad: true, subject, text, since: null }
    },
  )
}

function deadBrokerProblem(id: number): ClusterProblem {
  const text = 'is down. Leadership has moved to other in-sync replicas where possible.'
  return { kind: 'broker', isBad: true, subject: String(id), text, since: null }
}

function silentBrokerProblem(id: number, since: number): ClusterProblem {
  const text = 'is not responding. The controller has not yet elected new leaders for its partitions.'
  return { kind: 'broker', isBad: true, subject: String(id), text, since }
}

function topicProblem({ info }: TopicState, outOfSync: OutOfSyncReplicas): ClusterProblem | null {
  const reason = outOfSync
    .explain(info.name, info.partitions)
    .map((sentence) => ` ${sentence.replaceAll('`', '')}.`)
    .join('')
  const offline = info.partitions.filter(({ leader }) => leader < 0).length
  const all = info.partitions.length
  const base = { subject: info.name, since: null }
  if (offline > 0) {
    const text =
      offline === all
        ? 'is offline: no partition has a leader.'
        : `has no leader for ${offline} of ${all} partitions. Clients can use only the other ${all - offline}.`
    return { ...base, kind: 'offline', isBad: true, text: text + reason }
  }
  const missing = info.partitions.filter(({ isr, replicas }) => isr.length < replicas.length).length
  if (missing === 0) return null
  const text = `is under-replicated: ${missing} of ${all} partitions ${missing === 1 ? 'has' : 'have'} out-of-sync replicas.`
  return { ...base, kind: 'replicas', isBad: false, text: text + reason }
}

function failedRecordsProblem(topic: TopicState, { deadLetters }: Watcher): ClusterProblem | null {
  const count = deadLetters.waitingIn(topic)
  if (count === 0) return null
  const text = `has ${count} ${count === 1 ? 'dead letter' : 'dead letters'} awaiting redrive.`
  return { kind: 'failed-records', isBad: false, subject: topic.info.name, text, since: null }
}

function groupProblem(group: GroupState, { time }: ClusterSnapshot, watcher: Watcher): ClusterProblem | null {
  const { groupId: subject } = group
  const { history } = watcher
  const lagMs = timeLagOf(group)
  // The trend is expensive, and matters only if the age of the lag is unknown.
  const trend = lagMs === null ? groupTrend(group, time, history).direction : null
  const status = statusOf(group, activityOf(group, trend, watcher))
  if (status !== 'stopped' && status !== 'behind') return null
  const problem = { kind: status, isBad: false, subject }
  const records = `${totalLag(group)!} ${totalLag(group) === 1 ? 'record' : 'records'}`
  const unreadSince = history.aboveSince(`unread ${subject}`, 1)
  if (status === 'stopped') {
    const age = lagMs === null ? '' : `, the oldest from ${formatAge(lagMs)} ago`
    return { ...problem, text: `has no active members and a lag of ${records}${age}.`, since: unreadSince }
  }
  if (lagMs === null) return { ...problem, text: `has a growing lag of ${records}.`, since: null }
  const slowest = group.lag!.find((partition) => partition.lagMs === lagMs)!
  const since = history.aboveSince(`behind ${subject}`, lagThresholdMs(group) / 1000)
  return { ...problem, text: `is ${formatAge(lagMs)} behind on ${slowest.topic}.`, since }
}

function formatAge(ms: number): string {
  if (ms < 120_000) return `${Math.round(ms / 1000)} s`
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}
