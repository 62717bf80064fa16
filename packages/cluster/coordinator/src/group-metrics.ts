/** Counters and gauges for groups, under Kafka's names. */
import type { Meter, MetricId, MetricSample, Metrics } from '@ottla/base'
import type { GroupObserver } from './group/observer.ts'
import type { GroupShard } from './group/shard.ts'

/** Clients choose group ids. Unbounded, they could make every scrape fail. */
const MAX_EXPORTED_GROUPS = 10_000
const MAX_EXPORTED_ID_LENGTH = 1000

const MANAGER_MBEAN = { group: 'kafka.coordinator.group', type: 'GroupMetadataManager' }
const COORDINATOR_MBEAN = { group: 'kafka.server', type: 'group-coordinator-metrics' }

const CLASSIC_STATES = ['PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead', 'Empty']

/** The states of groups of the new protocols, by type. */
const STATES_BY_GROUP_TYPE: Readonly<Record<string, readonly string[]>> = {
  consumer: ['Empty', 'Assigning', 'Reconciling', 'Stable', 'Dead'],
  share: ['Empty', 'Stable', 'Dead'],
  streams: ['Empty', 'NotReady', 'Assigning', 'Reconciling', 'Stable', 'Dead'],
}

/** Registers gauges that read the current shards, and returns the counters. */
export function registerGroupMetrics(
  metrics: Metrics,
  shards: () => Iterable<GroupShard>,
  onGroupStable: (groupId: string, generation: number, memberCount: number) => void,
): GroupObserver {
  const sum = (read: (shard: GroupShard) => number) => (): number => {
    let total = 0
    for (const shard of shards()) total += read(shard)
    return total
  }
  const gauge = (name: string, read: (shard: GroupShard) => number): void => {
    metrics.gauge({ ...MANAGER_MBEAN, name }, sum(read))
  }
  gauge('NumGroups', (shard) => shard.state.classic.size)
  gauge('NumOffsets', (shard) => shard.state.offsets.count())
  metrics.source(() => groupCountSamples(shards()))
  metrics.source(() => memberSamples(shards()))
  const meter = (name: string): Meter => metrics.meter({ ...COORDINATOR_MBEAN, name })
  const commits = meter('offset-commit-count')
  const expirations = meter('offset-expiration-count')
  const deletions = meter('offset-deletion-count')
  const rebalances = meter('group-completed-rebalance-count')
  return {
    rebalanceCompleted: (groupId, generation, memberCount) => {
      rebalances.mark(1)
      onGroupStable(groupId, generation, memberCount)
    },
    offsetsCommitted: (count) => commits.mark(count),
    offsetsExpired: (count) => expirations.mark(count),
    offsetsDeleted: (count) => deletions.mark(count),
  }
}

/** The size of each group, named as in kafka_exporter. */
function memberSamples(shards: Iterable<GroupShard>): MetricSample[] {
  const samples: MetricSample[] = []
  for (const shard of shards) {
    for (const groupId of shard.state.groupIds()) {
      if (samples.length === MAX_EXPORTED_GROUPS) return samples
      if (groupId.length > MAX_EXPORTED_ID_LENGTH) continue
      const id = { group: 'kafka', type: 'consumergroup', name: 'members', tags: { consumergroup: groupId } }
      samples.push({ id, kind: 'gauge', value: shard.memberIdsOf(groupId).length })
    }
  }
  return samples
}

/** Counts the groups by type and state in one pass. */
function* groupCountSamples(shards: Iterable<GroupShard>): Generator<MetricSample> {
  const counts = new Map<string, number>()
  for (const shard of shards) {
    for (const { groupType, groupState } of shard.listGroups([], [])) {
      for (const key of [groupType, `${groupType} ${groupState.toLowerCase()}`]) {
        counts.set(key, (counts.get(key) ?? 0) + 1)
      }
    }
  }
  const sample = (id: MetricId, key: string): MetricSample => ({
    id,
    kind: 'gauge',
    value: counts.get(key.toLowerCase()) ?? 0,
  })
  for (const state of CLASSIC_STATES) yield sample({ ...MANAGER_MBEAN, name: `NumGroups${state}` }, `classic ${state}`)
  for (const protocol of ['classic', ...Object.keys(STATES_BY_GROUP_TYPE)]) {
    yield sample({ ...COORDINATOR_MBEAN, name: 'group-count', tags: { protocol } }, protocol)
  }
  for (const [type, states] of Object.entries(STATES_BY_GROUP_TYPE)) {
    for (const state of states) {
      yield sample({ ...COORDINATOR_MBEAN, name: `${type}-group-count`, tags: { state } }, `${type} ${state}`)
    }
  }
}
