/** Runs the checks for cluster problems that need an operator's attention. */
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import { describeOutOfRange, directoryProblems, type OutOfSyncReplicas, reportedLosses } from '@ottla/platform'
import { describeLostOffsets } from '@ottla/protocol'
import type { AlertKind } from '../operation-types.ts'
import { type CheckResult, OK, problem, unknown, unknownFor } from './checks.ts'
import {
  activityOf,
  groupTrend,
  hasPartialLag,
  MIN_LAG_THRESHOLD_MS,
  mayBeStalled,
  statusOf,
  timeLagOf,
  totalLag,
} from './group-status.ts'
import { checkHotPartitions, HOT_PARTITION_FACTOR, HOT_PARTITION_MIN_RATE } from './hot-partition.ts'
import { MAX_MIRROR_LAG_MS, MIRROR_CONTACT_TIMEOUT_MS } from './mirror-watch.ts'
import { nodeProblem } from './quorum-watch.ts'
import {
  type ClusterSnapshot,
  deadBrokers,
  type GroupState,
  knownBrokers,
  lacksOffsets,
  lacksResponse,
  maxDiskUsage,
  outOfSyncReplicas,
  type TopicState,
} from './snapshot.ts'
import { STALLED_UPLOAD_MS } from './tier-watch.ts'
import type { Watcher } from './watcher.ts'

const FULL_DISK_RATIO = 0.9
const MAX_LISTED_LOSSES = 3

/** The user-facing description of each rule below. */
export const PROBLEM_CONDITIONS: Readonly<Record<AlertKind, string>> = {
  outage: 'No broker is responding',
  broker: 'A broker is unresponsive or fenced',
  controller:
    'The quorum has no leader, a voter is missing, a controller is not a voter, or a broker cannot reach the quorum',
  directory: 'A log directory is offline, full or slow, or holds large stray logs',
  offline: 'A partition has no leader',
  replicas: 'A partition has fewer in-sync replicas than assigned replicas',
  disk: `A disk is ${FULL_DISK_RATIO * 100} % full`,
  behind: `The oldest unread record of a group is ${MIN_LAG_THRESHOLD_MS / 1000} s old. Streams and Connect have higher thresholds`,
  stopped: `A group has lost its last member and has unread records, or has no members and its oldest unread record is ${MIN_LAG_THRESHOLD_MS / 1000} s old`,
  'out-of-range':
    "A group's committed offset is beyond the end of its partition, or its unread records have been deleted",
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
  connector: 'A connector or one of its tasks has failed, or keeps retrying',
  worker: 'A Kafka Connect worker has stopped responding, or reports that it is unhealthy',
}

export function runChecks(snapshot: ClusterSnapshot | null, watcher: Watcher): CheckResult[] {
  if (watcher.outage !== null || snapshot === null) {
    const text = `No broker is responding: ${watcher.outage?.message}`
    return [
      problem({ kind: 'outage', subject: '', isBad: true, text }),
      unknown(Object.keys(PROBLEM_CONDITIONS) as AlertKind[], 'the cluster (no broker is responding)'),
    ]
  }
  const outOfSync = outOfSyncReplicas(snapshot)
  return [
    ...dataLossProblems(snapshot),
    ...checkBrokers(snapshot),
    ...watcher.quorum.results,
    ...Array.from(snapshot.topics.values(), (topic) => checkTopic(topic, outOfSync)),
    ...checkStorage(snapshot),
    ...checkGroups(snapshot, watcher),
    ...watcher.deadLetters.check(snapshot),
    ...watcher.tiers.check(snapshot),
    ...watcher.transactions.check(snapshot),
    ...checkHotPartitions(snapshot, watcher.partitionWrites),
    ...watcher.mirrors.results,
    ...watcher.connectors.results,
    watcher.visibility.check(),
  ]
}

function checkStorage(snapshot: ClusterSnapshot): CheckResult[] {
  const { storage, topics } = snapshot
  const usage = maxDiskUsage(snapshot) ?? 0
  const text = `A disk is ${Math.round(usage * 100)} % full. Brokers reject writes when no space is left.`
  const results = [
    ...directoryProblems(storage.directories).map((found) => nodeProblem('directory', found)),
    ...replicaProblems(snapshot, 'damage', 'damage'),
    ...replicaProblems(snapshot, 'tiering', 'tieringProblem'),
    usage >= FULL_DISK_RATIO ? problem({ kind: 'disk', isBad: false, subject: '', text }) : OK,
  ]
  const failureOf = (id: number) => (storage.brokers.includes(id) ? storage.failures.get(id) : 'no response')
  for (const [reason, ids] of Map.groupBy(knownBrokers(snapshot), failureOf)) {
    if (reason === undefined) continue
    const what = `disks, replica damage and tiered storage on ${ids.length === 1 ? 'broker' : 'brokers'} ${ids.join(', ')} (${reason})`
    const isStoredThere = (name: string): boolean =>
      topics.get(name)?.info.partitions.some(({ replicas }) => replicas.some((id) => ids.includes(id))) === true
    results.push(unknown(['disk', 'directory'], what), unknown(['data-loss', 'damage', 'tiering'], what, isStoredThere))
  }
  return results
}

function dataLossProblems({ storage, topics }: ClusterSnapshot): CheckResult[] {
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
      return problem({ kind: 'data-loss', isBad: true, subject, text })
    },
  )
}

/** One problem per topic, because an outage of the object store affects all its partitions. */
function replicaProblems(
  { storage, topics }: ClusterSnapshot,
  kind: 'damage' | 'tiering',
  field: 'damage' | 'tieringProblem',
): CheckResult[] {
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
      return problem({ kind, isBad: true, subject, text })
    },
  )
}

function checkBrokers(snapshot: ClusterSnapshot): CheckResult[] {
  const base = { kind: 'broker', isBad: true } as const
  const down = 'is down. Leadership has moved to other in-sync replicas where possible.'
  const text = 'is not responding. The controller has not yet elected new leaders for its partitions.'
  return [
    ...deadBrokers(snapshot).map((id) => problem({ ...base, subject: String(id), text: down })),
    ...Array.from(snapshot.unresponsiveBrokers, ([id, { since }]) =>
      problem({ ...base, subject: `${id}`, text, since }),
    ),
  ]
}

function checkTopic({ info }: TopicState, outOfSync: OutOfSyncReplicas): CheckResult {
  const reason = outOfSync
    .explain(info.name, info.partitions)
    .map((sentence) => ` ${sentence.replaceAll('`', '')}.`)
    .join('')
  const offline = info.partitions.filter(({ leader }) => leader < 0).length
  const all = info.partitions.length
  if (offline > 0) {
    const text =
      offline === all
        ? 'is offline: no partition has a leader.'
        : `has no leader for ${offline} of ${all} partitions. Clients can use only the other ${all - offline}.`
    return problem({ kind: 'offline', subject: info.name, isBad: true, text: text + reason, supersedes: ['replicas'] })
  }
  const missing = info.partitions.filter(({ isr, replicas }) => isr.length < replicas.length).length
  if (missing === 0) return OK
  const text = `is under-replicated: ${missing} of ${all} partitions ${missing === 1 ? 'has' : 'have'} out-of-sync replicas.`
  return problem({ kind: 'replicas', subject: info.name, isBad: false, text: text + reason })
}

function checkGroups(snapshot: ClusterSnapshot, watcher: Watcher): CheckResult[] {
  const { groups, topics, hasAllGroups } = snapshot
  const kinds = ['behind', 'stopped'] as const
  const all = [...groups.values()]
  const idsOf = (isSelected: (group: GroupState) => boolean) => all.filter(isSelected).map(({ groupId }) => groupId)
  const undated = idsOf((group) => mayBeStalled(group, activityOf(group, null, watcher).isCommitting))
  const uncommitted = unknownFor(
    kinds,
    idsOf(
      (group) => !lacksResponse(group) && group.lag?.some(({ lag, committed }) => (lag ?? committed) === null) === true,
    ),
    'the lag of % (a partition has no committed offset)',
  )
  // No broker lists a group whose offsets partition is offline. If ACLs hide that topic, any offline one is a hint.
  const offsetsTopic = topics.get(GROUP_TOPIC)
  const mayLackGroups = !hasAllGroups || (offsetsTopic ? [offsetsTopic] : [...topics.values()]).some(lacksOffsets)
  return [
    ...all.map((group) => checkKnownLag(group, snapshot, watcher)),
    unknownFor(
      [...kinds, 'out-of-range'],
      idsOf(lacksResponse),
      'the lag of % (no response from a coordinator or leader)',
    ),
    unknownFor(kinds, undated, 'the age of the unread records of % (needs READ on the topics, and valid timestamps)'),
    // Such a partition has raised no alert, and some consumers never commit it, so it must not keep one active.
    uncommitted.status === 'unknown' ? { ...uncommitted, conceals: () => false } : OK,
    mayLackGroups
      ? unknown([...kinds, 'out-of-range'], 'the groups of unavailable coordinators', (id) => !groups.has(id))
      : OK,
  ]
}

function checkKnownLag(group: GroupState, { time }: ClusterSnapshot, watcher: Watcher): CheckResult {
  const text = describeOutOfRange(group.lag ?? [])
  if (text !== null) {
    return problem({
      kind: 'out-of-range',
      isBad: false,
      subject: group.groupId,
      text,
      supersedes: ['behind', 'stopped'],
    })
  }
  const lagMs = timeLagOf(group)
  // The trend is expensive, and matters only if the age of the lag is unknown.
  const trend = lagMs === null ? groupTrend(group, time, watcher.history).direction : null
  const kind = statusOf(group, activityOf(group, trend, watcher))
  if (kind !== 'stopped' && kind !== 'behind') return OK
  const base = { kind, isBad: false, subject: group.groupId }
  const lag = totalLag(group)!
  const records = `${hasPartialLag(group) ? 'at least ' : ''}${lag} ${lag === 1 ? 'record' : 'records'}`
  if (kind === 'stopped') {
    const age = lagMs === null ? '' : `, the oldest from ${formatAge(lagMs)} ago`
    return problem({ ...base, text: `has no active members and a lag of ${records}${age}.`, supersedes: ['behind'] })
  }
  if (lagMs === null) return problem({ ...base, text: `has a growing lag of ${records}.` })
  const slowest = group.lag!.find((partition) => partition.lagMs === lagMs)!
  return problem({ ...base, text: `is ${formatAge(lagMs)} behind on ${slowest.topic}.` })
}

function formatAge(ms: number): string {
  if (ms < 120_000) return `${Math.round(ms / 1000)} s`
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}
