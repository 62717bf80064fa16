/** Metrics of the quorum (KIP-595) and of snapshots, with Kafka's names. */
import { type Clock, type MetricId, type Metrics, WindowedRate, ZERO_UUID } from '@ottla/base'
import type { Traffic } from '@ottla/net'
import type { QuorumDescription, QuorumOptions } from './quorum/interface.ts'
import { voterOf } from './quorum/voter-set.ts'
import type { Quorum } from './quorum.ts'
import type { StoredLog } from './stored-log.ts'

/** Kafka's defaults for `metrics.num.samples` and `metrics.sample.window.ms`. */
const WINDOW_COUNT = 2
const WINDOW_MS = 30_000
/** While this many appends await their commit, further ones are not timed. */
const MAX_TIMED_APPENDS = 1024

interface RaftMetricsOptions {
  readonly metrics: Metrics
  readonly clock: Clock
  readonly quorum: Quorum
  readonly log: StoredLog
  /** See `raftStateOf`. */
  readonly state: () => string
  /** The connections that this node opens to other controllers. */
  readonly traffic: Traffic
}

const raftMetricId = (name: string): MetricId => ({ group: 'kafka.server', type: 'raft-metrics', name })
const newRate = (): WindowedRate => new WindowedRate(WINDOW_COUNT, WINDOW_MS)

/** The value of `current-state`: the role in lower case, or `observer` for a follower that does not vote. */
export function raftStateOf(
  { role, voters }: QuorumDescription,
  { nodeId, directoryId }: Pick<QuorumOptions, 'nodeId' | 'directoryId'>,
): string {
  const votingDirectory = voterOf(voters, nodeId)?.directoryId
  const isVoter = votingDirectory === directoryId || votingDirectory === ZERO_UUID
  return role === 'Follower' && !isVoter ? 'observer' : role.toLowerCase()
}

export function registerRaftMetrics(options: RaftMetricsOptions): void {
  const { metrics, quorum, log, state } = options
  const gauge = (name: string, read: () => number): void => metrics.gauge(raftMetricId(name), read)
  metrics.source(() => [
    { id: { ...raftMetricId('current-state'), tags: { current_state: state() } }, kind: 'gauge', value: 1 },
  ])
  // A leader has voted for itself, but no longer stores that vote.
  gauge('current-vote', () => (quorum.term === null ? (log.quorumState?.votedId ?? -1) : quorum.leader.leaderId))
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
  registerRecordRates(options)
  registerCommitLatency(options)
  registerTraffic(options)
}

function registerRecordRates({ metrics, clock, log, state }: RaftMetricsOptions): void {
  const appended = newRate()
  const fetched = newRate()
  log.subscribe({ appended: (records) => (state() === 'leader' ? appended : fetched).add(records, clock.monotonic()) })
  metrics.gauge(raftMetricId('append-records-rate'), () => appended.perSecond(clock.monotonic()))
  metrics.gauge(raftMetricId('fetch-records-rate'), () => fetched.perSecond(clock.monotonic()))
}

/** The mean time in ms from the leader's append to its commit. NaN without a recent commit, as in Kafka. */
function registerCommitLatency({ metrics, clock, log, quorum }: RaftMetricsOptions): void {
  const commits = newRate()
  const latencyMs = newRate()
  let pending: { readonly endOffset: number; readonly appendedAtMs: number }[] = []
  const discardPending = (): void => {
    pending = []
  }
  quorum.subscribe({ leaderChanged: discardPending })
  log.subscribe({
    lost: discardPending,
    appended: () => {
      if (quorum.term === null || pending.length >= MAX_TIMED_APPENDS) return
      pending.push({ endOffset: log.endOffset, appendedAtMs: clock.monotonic() })
    },
    committed: (highWatermark) => {
      const nowMs = clock.monotonic()
      while (pending.length > 0 && pending[0]!.endOffset <= highWatermark) {
        latencyMs.add(nowMs - pending.shift()!.appendedAtMs, nowMs)
        commits.add(1, nowMs)
      }
    },
  })
  metrics.gauge(raftMetricId('commit-latency-avg'), () => {
    const nowMs = clock.monotonic()
    return latencyMs.total(nowMs) / commits.total(nowMs)
  })
}

function registerTraffic({ metrics, traffic }: RaftMetricsOptions): void {
  metrics.source(() =>
    Object.entries({
      'incoming-byte-total': traffic.receivedBytes,
      'outgoing-byte-total': traffic.sentBytes,
      'request-total': traffic.requests,
      'response-total': traffic.responses,
    }).map(([name, value]) => ({
      id: { group: 'kafka.server', type: 'raft-channel-metrics', name },
      kind: 'meter',
      value,
    })),
  )
}
