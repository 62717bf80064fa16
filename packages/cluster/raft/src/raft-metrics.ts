/**
 * Metrics of the quorum and of snapshots, with Kafka's names: `kafka.server:type=raft-metrics` and
 * `type=SnapshotEmitter`.
 */
import type { Metrics } from '@ottla/base'
import type { Quorum } from './quorum.ts'
import type { StoredLog } from './stored-log.ts'

export function registerRaftMetrics(metrics: Metrics, quorum: Quorum, log: StoredLog): void {
  const gauge = (name: string, read: () => number): void =>
    metrics.gauge({ group: 'kafka.server', type: 'raft-metrics', name }, read)
  gauge('current-leader', () => quorum.leader.leaderId)
  gauge('current-epoch', () => quorum.leader.epoch)
  gauge('high-watermark', () => log.highWatermark)
  gauge('log-end-offset', () => log.endOffset)
  gauge('log-end-epoch', () => log.lastEpoch)
  gauge('number-of-voters', () => quorum.describe().voters.length)
  gauge('number-of-observers', () => quorum.describe().observers.length)
  const emitter = { group: 'kafka.server', type: 'SnapshotEmitter' }
  metrics.gauge({ ...emitter, name: 'LatestSnapshotGeneratedBytes' }, () => log.snapshots.latest?.sizeInBytes ?? 0)
  metrics.gauge({ ...emitter, name: 'LatestSnapshotGeneratedAgeMs' }, () => log.snapshots.ageMs)
}
