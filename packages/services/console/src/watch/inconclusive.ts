/** Distinguishes a problem that has ended from one that the latest poll could not observe. */
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import type { AlertKind } from '../operation-types.ts'
import { mayBeStalled } from './group-status.ts'
import { type ClusterSnapshot, knownBrokers } from './snapshot.ts'
import type { Watcher } from './watcher.ts'

export interface ProblemId {
  readonly kind: AlertKind
  readonly subject: string
}

/** A problem that is reported instead of these others, which may therefore still exist. */
const SUPERSEDED_KINDS: Partial<Record<AlertKind, readonly AlertKind[]>> = {
  offline: ['replicas'],
  stopped: ['behind'],
  'mirror-contact': ['mirror-waiting', 'mirror-lag'],
}

/** True if the absence of a problem from `findings` does not show that it has ended. */
export function isInconclusive(
  { kind, subject }: ProblemId,
  findings: readonly ProblemId[],
  watcher: Watcher,
): boolean {
  const { outage, snapshot } = watcher
  if (outage !== null || snapshot === null) return true
  if (findings.some((found) => found.subject === subject && SUPERSEDED_KINDS[found.kind]?.includes(kind))) return true
  switch (kind) {
    case 'behind':
    case 'stopped':
      return isLagIncomplete(subject, snapshot, watcher)
    case 'failed-records':
    case 'hot-partition':
    case 'long-transaction':
    case 'hanging-transaction':
    case 'uploads':
      return lacksOffsets(subject, snapshot)
    case 'data-loss':
    case 'damage':
    case 'tiering':
      return lacksStorage(
        snapshot.topics.get(subject)?.info.partitions.flatMap(({ replicas }) => replicas) ?? [],
        snapshot,
      )
    case 'disk':
    case 'directory':
      return lacksStorage(knownBrokers(snapshot), snapshot)
    case 'controller':
      return watcher.quorum.failure !== null
    case 'outage':
    case 'broker':
    case 'offline':
    case 'replicas':
    case 'mirror-failed':
    case 'mirror-waiting':
    case 'mirror-lag':
    case 'mirror-contact':
      // Every snapshot has the metadata, and `MirrorWatch` keeps its last status after a failure.
      return false
  }
}

function isLagIncomplete(groupId: string, snapshot: ClusterSnapshot, { history }: Watcher): boolean {
  const group = snapshot.groups.get(groupId)
  if (group !== undefined) {
    return (
      group.lag === null || mayBeStalled(group, history) || group.topics.some((name) => lacksOffsets(name, snapshot))
    )
  }
  // No broker lists a group whose offsets partition is offline. If ACLs hide that topic, any offline one is a hint.
  const candidates = snapshot.topics.has(GROUP_TOPIC) ? [GROUP_TOPIC] : [...snapshot.topics.keys()]
  return candidates.some((name) => lacksOffsets(name, snapshot))
}

/** True if the topic exists, and the leader of a partition is missing or has not responded. */
function lacksOffsets(name: string, { topics }: ClusterSnapshot): boolean {
  const topic = topics.get(name)
  return topic !== undefined && topic.ends.size < topic.info.partitions.length
}

function lacksStorage(brokerIds: readonly number[], { storage }: ClusterSnapshot): boolean {
  return brokerIds.some((id) => !storage.brokers.includes(id) || storage.failures.has(id))
}
