/** The workloads, in the order in which they run. */

/** The parameters of `load.go`. */
interface Load {
  readonly partitions: number
  readonly producers: number
  /** Consumer groups, each with one member. */
  readonly groups: number
  /** Records per second over all producers. 0 is as fast as possible, and requires `groups: 0`. */
  readonly rate: number
  readonly recordBytes: number
  readonly batchBytes: number
  readonly lingerMs: number
  /** Records written before the load starts. */
  readonly backlogRecords: number
  /** With compression, the values are text instead of random bytes. */
  readonly compression?: 'lz4' | 'zstd'
  /** Each producer commits at this interval, and consumers read only committed records. */
  readonly transactionMs?: number
  /** The number of distinct keys. By default, no key repeats. */
  readonly keys?: number
  /** Meanwhile, topics of this many partitions are created, and each is deleted after a second. */
  readonly churnPartitions?: number
  /** Replaces the usual rounds with a single one of this length, whose percentiles cover all its records. */
  readonly singleRoundSeconds?: number
}

export interface Workload extends Load {
  readonly name: string
  readonly title: string
  /** Also the number of nodes. */
  readonly replicationFactor: number
  readonly maxWarmUpSeconds: number
  readonly scenario?: 'tls' | 'drain' | 'retention' | 'compaction'
  /** See `CLOUD_PROFILE`. Only for a single node. */
  readonly disk?: 'cloud'
  readonly topicConfig?: Readonly<Record<string, string>>
}

/** The batch size and linger time are the defaults of Java's producer. */
const DEFAULTS = {
  partitions: 100,
  producers: 4,
  groups: 1,
  rate: 5000,
  recordBytes: 1024,
  batchBytes: 16_384,
  lingerMs: 5,
  backlogRecords: 0,
  replicationFactor: 1,
  maxWarmUpSeconds: 20,
}

function workload(name: string, title: string, overrides: Partial<Workload> = {}): Workload {
  return { name, title, ...DEFAULTS, ...overrides }
}

const PEAK = { rate: 0, groups: 0, maxWarmUpSeconds: 12 }
const LARGE_BATCHES = { partitions: 1, producers: 1, batchBytes: 1_000_000 }

/** Runs once on a new single broker, before any workload. */
export const INITIAL_WARM_UP: Workload = workload('warm-up', 'Warm-up', { maxWarmUpSeconds: 90 })

/** The heavy workloads come late, so that the memory they leave allocated does not count for the light ones. */
const ON_LOCAL_DISK: readonly Workload[] = [
  workload('partitions-1', '1 partition', { partitions: 1 }),
  workload('partitions-100', '100 partitions'),
  workload('partitions-1000', '1,000 partitions', { partitions: 1000 }),
  workload('producers-50', '50 producers', { producers: 50 }),
  workload('groups-10', '10 consumer groups', { groups: 10, rate: 2000 }),
  workload('tls', 'TLS', { scenario: 'tls', maxWarmUpSeconds: 40 }),
  workload('lz4', 'lz4 compression', { compression: 'lz4' }),
  workload('zstd', 'zstd compression', { compression: 'zstd' }),
  workload('transactions', 'Transactions of 100 ms', { transactionMs: 100, maxWarmUpSeconds: 60 }),
  workload('churn', 'Topics created and deleted', { churnPartitions: 50, maxWarmUpSeconds: 40 }),
  // The cleaner pauses for 15 s between runs, so the median of short rounds would hide it.
  workload('compaction', 'A compacted topic', {
    scenario: 'compaction',
    partitions: 10,
    keys: 100_000,
    backlogRecords: 200_000,
    singleRoundSeconds: 60,
    topicConfig: { 'cleanup.policy': 'compact', 'segment.bytes': '8388608', 'min.cleanable.dirty.ratio': '0.1' },
  }),
  workload('ten-minutes', 'Ten minutes', { singleRoundSeconds: 600 }),
  workload('retention', 'At the retention limit', {
    scenario: 'retention',
    partitions: 10,
    rate: 10_000,
    backlogRecords: 200_000,
    topicConfig: { 'segment.bytes': '4194304', 'retention.bytes': '16777216' },
  }),
  workload('backlog', 'Draining a backlog', { scenario: 'drain', backlogRecords: 1_000_000 }),
  workload('peak-100', 'Peak, 100 partitions', PEAK),
  workload('peak-1-default', 'Peak, 1 partition', { ...PEAK, partitions: 1 }),
  workload('peak-1', 'Peak, 1 partition, large batches', { ...PEAK, ...LARGE_BATCHES }),
  workload('replicated', 'Replication factor 3', { replicationFactor: 3, rate: 1000, maxWarmUpSeconds: 240 }),
  workload('peak-replicated', 'Peak, replication factor 3', { ...PEAK, replicationFactor: 3 }),
]

const REPEATED_ON_CLOUD_DISK = [
  'partitions-100',
  'partitions-1000',
  'transactions',
  'churn',
  'compaction',
  'ten-minutes',
  'retention',
  'peak-100',
]

export const COMPARISONS: readonly Workload[] = [
  ...ON_LOCAL_DISK,
  ...ON_LOCAL_DISK.filter(({ name }) => REPEATED_ON_CLOUD_DISK.includes(name)).map(
    (local): Workload => ({ ...local, name: `cloud-${local.name}`, title: `${local.title} (cloud)`, disk: 'cloud' }),
  ),
]

const BULK = { ...LARGE_BATCHES, lingerMs: 50 }

/** Only Ottla runs these, for docs/reference/sizing.md. */
export const SIZING: readonly Workload[] = [
  workload('cost-request', 'One record per request', { ...BULK, lingerMs: 0, rate: 300, recordBytes: 100 }),
  workload('cost-record', 'Tiny records in large batches', { ...BULK, rate: 200_000, recordBytes: 10 }),
  workload('cost-megabyte', 'Large records in large batches', { ...BULK, rate: 5000, recordBytes: 10_000 }),
  workload('cluster-small-batches', 'Small batches', {
    ...BULK,
    replicationFactor: 3,
    partitions: 30,
    rate: 10_000,
    batchBytes: DEFAULTS.batchBytes,
  }),
  workload('cluster-large-batches', 'Large batches', { ...BULK, replicationFactor: 3, partitions: 6, rate: 25_000 }),
]
