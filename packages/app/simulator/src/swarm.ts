/**
 * The settings that a seed draws before the run: the size of the cluster, the kinds of faults, how often they happen,
 * and the sizes in the nodes' config (for example of segments). Leaving out some kinds of faults finds bugs that a
 * mixture of all would hide.
 */
import { SimRandom } from '@ottla/io-sim'
import { hostsOf, SHAPES, type Shape } from './shapes.ts'
import type { ExtraLoadName } from './workloads/extra-load.ts'

const SHORT_FAULTS = [
  'crash',
  'power-cut',
  'clean-restart',
  'slow-disk',
  'full-disk',
  'failing-flush',
  'reset',
  'partition',
  'wall-jump',
  'pause',
  'cut-off',
  'slow-network',
  'lost-disk',
  'change-voters',
] as const

/** See `disasters.ts`. */
const COMMON_DISASTERS = [
  'hanging-disk',
  'long-full-disk',
  'long-slow-disk',
  'long-cut-off',
  'outage',
  'outage-lost-disk',
  'outage-flipped-bit',
  'outage-lost-writes',
] as const
/** Drawn separately, so that the other disasters keep their seeds. */
const OTHER_DISASTERS = ['all-disks-full', 'slow-voter'] as const
export type Disaster = (typeof COMMON_DISASTERS)[number] | (typeof OTHER_DISASTERS)[number]
const DISASTERS: readonly Disaster[] = [...COMMON_DISASTERS, ...OTHER_DISASTERS]
export type Fault = (typeof SHORT_FAULTS)[number] | 'reassign' | Disaster
export const FAULTS: readonly Fault[] = [...SHORT_FAULTS, 'reassign', ...DISASTERS]

export function isDisaster(fault: Fault): fault is Disaster {
  return DISASTERS.includes(fault as Disaster)
}

/** Faults that need several controllers. */
const QUORUM_FAULTS: ReadonlySet<Fault> = new Set<Fault>(['cut-off', 'lost-disk', 'change-voters'])

export interface Swarm {
  readonly shape: Shape
  /** Replicas of each partition. */
  readonly replicationFactor: number
  /** `min.insync.replicas` of the topics that clients create. */
  readonly minIsr: number
  readonly faults: ReadonlySet<Fault>
  /** The longest time between two faults in ms. */
  readonly faultEveryMs: number
  /** The longest time in ms that a node stays down. */
  readonly downMs: number
  /** The probability that a node is killed again while it starts. */
  readonly crashWhileStarting: number
  /** The longest time in ms that a message or a disk operation takes. */
  readonly networkMs: number
  readonly diskMs: number
  /** Torn writes end at a multiple of this number of bytes. */
  readonly tearBytes: number
  readonly clients: number
  /** The longest pause of a client between two operations in ms. */
  readonly thinkMs: number
  readonly extraLoad: ExtraLoadName
  /** Properties for server.properties. */
  readonly nodeConfig: Readonly<Record<string, string>>
}

/** The faults that can happen in such a cluster. */
export function faultsIn({ shape, replicationFactor }: Pick<Swarm, 'shape' | 'replicationFactor'>): readonly Fault[] {
  const faults = replicationFactor > 1 ? FAULTS : SHORT_FAULTS
  if (shape === '1') return faults.filter((fault) => !QUORUM_FAULTS.has(fault))
  // `lost-disk` is for nodes that are only controllers.
  return SHAPES[shape].includes('controller') ? faults : faults.filter((fault) => fault !== 'lost-disk')
}

export function drawSwarm(seed: number): Swarm {
  const random = new SimRandom(seed).fork('swarm')
  const faults = new Set<Fault>(SHORT_FAULTS.filter(() => random.chance(0.6)))
  if (random.fork('reassign').chance(0.5)) faults.add('reassign')
  const disaster = random.fork('disaster').pick(COMMON_DISASTERS)
  if (random.fork('has disaster').chance(0.6)) faults.add(disaster)
  else if (random.fork('all disks full').chance(0.25)) faults.add('all-disks-full')
  else if (random.fork('slow voter').chance(0.25)) faults.add('slow-voter')
  const shape = random.fork('shape').pick(['1', '1', '1', '3', '3+2', '3+3'] as const)
  const brokers = hostsOf(shape, 'broker').length
  return {
    shape,
    replicationFactor: random.fork('copies').pick([1, brokers, brokers]),
    minIsr: random.fork('min isr').pick([1, 2, 2]),
    faults,
    faultEveryMs: random.pick([200, 700, 2_000]),
    downMs: random.pick([10, 300, 2_000]),
    crashWhileStarting: random.pick([0, 0, 0.3]),
    networkMs: random.pick([0.2, 2, 30]),
    diskMs: random.pick([0.2, 2, 15]),
    tearBytes: random.pick([1, 512, 4096]),
    clients: 8 + random.below(4),
    // Elections take seconds, so a cluster needs more time for the same number of faults.
    thinkMs: shape === '1' ? 20 : random.fork('think').pick([20, 200, 600]),
    extraLoad: drawLoad(random),
    nodeConfig: {
      'broker.heartbeat.interval.ms': '300',
      'broker.session.timeout.ms': random.pick(['1500', '9000']),
      'offsets.topic.num.partitions': String(1 + random.below(3)),
      'metadata.log.max.record.bytes.between.snapshots': random.pick(['500', '5000', '20971520']),
      'log.index.interval.bytes': random.pick(['0', '128', '4096']),
      'log.roll.ms': random.pick(['300', '3000', '604800000']),
      'log.flush.offset.checkpoint.interval.ms': random.pick(['200', '60000']),
      'log.flush.interval.messages': random.fork('flush interval').pick(['1000', '9223372036854775807']),
      'replica.high.watermark.checkpoint.interval.ms': random.pick(['200', '5000']),
      'log.message.timestamp.type': random.pick(['CreateTime', 'CreateTime', 'LogAppendTime']),
      'max.incremental.fetch.session.cache.slots': random.pick(['1', '1000']),
      'compression.type': random.pick(['producer', 'producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd']),
      'replica.lag.time.max.ms': random.fork('lag').pick(['500', '3000', '30000']),
      'ottla.disk.timeout.ms': random.fork('disk timeout').pick(['1000', '4000', '20000']),
      'ottla.scrub.bytes.per.second': random.fork('scrub').pick(['0', '200000', '100000000']),
      'leader.imbalance.check.interval.seconds': random.fork('leader balance').pick(['1', '5', '300']),
      'log.retention.check.interval.ms': random.pick(['100', '1000', '300000']),
      'log.segment.delete.delay.ms': random.pick(['0', '500', '60000']),
      'group.initial.rebalance.delay.ms': random.pick(['0', '0', '700']),
    },
  }
}

function drawLoad(random: SimRandom): ExtraLoadName {
  const load = random
    .fork('extra load')
    .pick(['none', 'none', 'none', 'transactions', 'exactly-once', 'compaction'] as const)
  if (load !== 'none') return load
  if (random.fork('share group').chance(0.4)) return 'share-group'
  if (random.fork('consumer group').chance(0.5)) return 'consumer-group'
  return random.fork('access control').chance(0.7) ? 'access-control' : 'none'
}
