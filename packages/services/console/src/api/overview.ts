import type { Overview, Problem } from '../api-types.ts'
import type { AlertKind } from '../operation-types.ts'
import { describeUnchecked } from '../watch/alerts.ts'
import { CLUSTER_DENIED_TEXT, type ClusterSnapshot, knownBrokers } from '../watch/snapshot.ts'
import type { Watcher } from '../watch/watcher.ts'
import { groupRows } from './rows.ts'

const MAX_SHOWN_GROUPS = 6
const SHOWN_EVENTS = 8

export function buildOverview(
  snapshot: ClusterSnapshot,
  watcher: Watcher,
  more: Pick<Overview, 'bootstrap' | 'command' | 'user' | 'displayName' | 'access' | 'isDemoRunning'>,
  isShown: (kind: AlertKind) => boolean = () => true,
): Overview {
  const { history, events, outage } = watcher
  const { cluster, groups, time } = snapshot
  const topics = Array.from(snapshot.topics.values(), ({ info }) => info).filter(({ isInternal }) => !isInternal)
  const active = watcher.problems.filter(({ kind }) => isShown(kind))
  const problems = active.flatMap(({ kind, isBad, subject, text, since, state }): Problem[] =>
    kind === 'outage' || state !== 'present' ? [] : [{ kind, isBad, subject, text, since }],
  )
  return {
    time,
    clusterId: cluster.clusterId,
    ...more,
    brokers: knownBrokers(snapshot).length,
    topics: topics.length,
    partitions: topics.reduce((total, { partitions }) => total + partitions.length, 0),
    groups: groups.size,
    hasAllGroups: snapshot.hasAllGroups,
    hasUnknownLag: watcher.unchecked.some(({ kinds }) => kinds.includes('behind')),
    hasHiddenTopics: watcher.visibility.hasHiddenTopics,
    isClusterDenied: [...snapshot.storage.failures.values()].includes(CLUSTER_DENIED_TEXT),
    problems: problems.sort((a, b) => Number(b.isBad) - Number(a.isBad)),
    unchecked: describeUnchecked(watcher.unchecked.filter(({ kinds }) => kinds.length === 0 || kinds.some(isShown))),
    activeAlerts: active.filter(({ state }) => state !== 'superseded').length,
    readers: groupRows(snapshot, watcher).slice(0, MAX_SHOWN_GROUPS),
    events: events.slice(0, SHOWN_EVENTS),
    load: {
      written: history.rates('written', time),
      read: history.rates('read', time),
      unread: history.levels('unread', time),
      stored: history.levels('stored', time),
      disk: history.levels('disk', time),
      latencyMs: history.levels('latency', time),
    },
    silent: [...snapshot.unresponsiveBrokers.keys()],
    outage,
  }
}
