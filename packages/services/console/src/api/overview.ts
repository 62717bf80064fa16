import type { Overview, Problem } from '../api-types.ts'
import { problemsOf } from '../watch/problems.ts'
import type { Round } from '../watch/round.ts'
import type { Watcher } from '../watch/watcher.ts'
import { groupRows } from './rows.ts'

const SHOWN_READERS = 6
const SHOWN_EVENTS = 8

export function overview(
  round: Round,
  watcher: Watcher,
  connectors: readonly Problem[],
  more: Pick<Overview, 'bootstrap' | 'command' | 'user' | 'isDemoRunning'>,
): Overview {
  const { history, events, outage } = watcher
  const { cluster, groups, time } = round
  const topics = Array.from(round.topics.values(), ({ info }) => info).filter(({ isInternal }) => !isInternal)
  return {
    time,
    clusterId: cluster.clusterId,
    ...more,
    brokers: cluster.brokers.length,
    topics: topics.length,
    partitions: topics.reduce((total, { partitions }) => total + partitions.length, 0),
    groups: groups.size,
    hasAllGroups: round.hasAllGroups,
    problems: [...connectors, ...problemsOf(round, watcher)].sort((a, b) => Number(b.isBad) - Number(a.isBad)),
    readers: groupRows(round, watcher).slice(0, SHOWN_READERS),
    events: events.slice(0, SHOWN_EVENTS),
    load: {
      written: history.rates('written', time),
      read: history.rates('read', time),
      unread: history.levels('unread', time),
      stored: history.levels('stored', time),
      disk: history.levels('disk', time),
      latencyMs: history.levels('latency', time),
    },
    silent: [...round.silent.keys()],
    outage,
  }
}
