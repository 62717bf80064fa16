// Derives a cluster and its faults from a seed. The plan is deterministic, but the timing of real processes is not.
import { Seeded } from '../faults/schedule.ts'
import type { FileSystem } from './volume.ts'

export const CONTROLLER_ID = 4
/** Incidents and authentication have a random stream of their own, so that they change no other choice of a seed. */
const SECOND_STREAM = 7_000_000
/** The same holds for harmless incidents. */
const THIRD_STREAM = 17_000_000

/** Incidents that destroy nothing, so the cluster must get over them by itself and without an alarm. */
export const HARMLESS_INCIDENTS = ['all disks full', 'slow voter', 'two-pass copy', 'pipelined restart'] as const
export type HarmlessIncident = (typeof HARMLESS_INCIDENTS)[number]

export interface ClusterPlan {
  /** `separate` has three brokers and one controller. */
  readonly topology: 'single' | 'combined' | 'separate'
  readonly fileSystem: FileSystem
  /** Each log directory of a broker has its own volume. */
  readonly logDirs: number
  readonly flushSetting: 'none' | 'flush.ms' | 'log.flush.interval.ms'
  /** Makes compaction and metadata snapshots frequent enough to occur within a round. */
  readonly hasFastHousekeeping: boolean
  /** Clients and brokers authenticate with SCRAM, whose credentials are in the metadata. */
  readonly usesSasl: boolean
}

export interface RoundPlan {
  /** The node whose disk misbehaves. */
  readonly victim: number
  readonly batches: 'small' | 'large' | 'mixed'
  readonly loadMs: number
  /** What happens to the victim under load. None of these destroys flushed data. */
  readonly fault:
    | 'none'
    | 'crash point'
    | 'torn flush'
    | 'failed call'
    | 'failed device'
    | 'slow flushes'
    | 'full disk'
    | 'move'
  /** Takes the place of the fault and the damage. Unless it is harmless, it destroys flushed data. */
  readonly incident:
    | 'none'
    | 'hot snapshot'
    | 'cold snapshot'
    | 'two damaged replicas'
    | 'live deletion'
    | 'lost majority'
    | HarmlessIncident
  /** A strict power cut also removes new files whose directory was not flushed, as POSIX permits. */
  readonly stop: 'clean stop' | 'kill' | 'power cut' | 'strict power cut'
  readonly scope: 'all' | 'victim'
  /** The pause between the end of the load and the stop. With 0, the stop happens under load. */
  readonly idleMs: number
  /** The number of times that the stopped victim's files are damaged. */
  readonly damages: number
  readonly linksPartition: boolean
  readonly crashesInRecovery: boolean
  readonly restart: 'together' | 'victim first' | 'victim alone' | 'victim last'
  /** Seeds the choices that depend on the files that exist. */
  readonly detailSeed: number
}

export function isDestructive({ damages, incident }: RoundPlan): boolean {
  return damages > 0 || !['none', ...HARMLESS_INCIDENTS].includes(incident)
}

/** A plan with fewer rounds is a prefix of one with more. `incident` is put into every round that can have it. */
export function planOf(
  seed: number,
  rounds: number,
  incident?: HarmlessIncident,
): { cluster: ClusterPlan; rounds: RoundPlan[] } {
  const random = new Seeded(seed)
  const second = new Seeded(SECOND_STREAM + seed)
  const third = new Seeded(THIRD_STREAM + seed)
  const cluster: ClusterPlan = {
    topology: random.pick(['single', 'single', 'combined', 'separate']),
    fileSystem: random.pick(['ext4', 'ext4', 'xfs', 'btrfs']),
    logDirs: random.pick([1, 1, 2]),
    flushSetting: random.pick(['none', 'none', 'none', 'none', 'flush.ms', 'log.flush.interval.ms']),
    hasFastHousekeeping: random.chance(0.6),
    usesSasl: second.chance(0.25),
  }
  return {
    cluster,
    rounds: Array.from({ length: rounds }, () => {
      const round = withIncident(cluster, planRound(cluster, random), second)
      const drawn = third.chance(0.2) && round.incident === 'none' ? third.pick(HARMLESS_INCIDENTS) : undefined
      return withHarmlessIncident(cluster, round, incident ?? drawn)
    }),
  }
}

function withHarmlessIncident(cluster: ClusterPlan, round: RoundPlan, incident?: HarmlessIncident): RoundPlan {
  if (incident === undefined || (incident === 'slow voter' && cluster.topology !== 'combined')) return round
  const planned: RoundPlan = { ...round, incident, fault: 'none', damages: 0, linksPartition: false }
  // Large batches would fill the space that the remedy frees.
  if (incident === 'all disks full') return { ...planned, batches: 'small' }
  return incident === 'two-pass copy' && round.detailSeed % 2 === 0 ? { ...planned, stop: 'clean stop' } : planned
}

function withIncident(cluster: ClusterPlan, round: RoundPlan, random: Seeded): RoundPlan {
  const isSingle = cluster.topology === 'single'
  if (!random.chance(isSingle ? 0.15 : 0.35) || round.victim === CONTROLLER_ID) return round
  const incident = random.pick<RoundPlan['incident']>(
    isSingle ? ['live deletion'] : ['hot snapshot', 'cold snapshot', 'two damaged replicas', 'live deletion'],
  )
  const planned: RoundPlan = { ...round, incident, fault: 'none', damages: 0, linksPartition: false }
  if (incident !== 'two damaged replicas') return planned
  // The pause lets the survivor replicate the last metadata change.
  if (cluster.topology === 'combined' && round.detailSeed % 2 === 0) {
    return {
      ...planned,
      incident: 'lost majority',
      scope: 'all',
      idleMs: 2500,
      restart: 'together',
      crashesInRecovery: false,
    }
  }
  // A clean stop under load shrinks the ISR, so the undamaged replica could lack the last records.
  return { ...planned, scope: 'all', idleMs: round.stop === 'clean stop' ? 50 : round.idleMs }
}

function planRound(cluster: ClusterPlan, random: Seeded): RoundPlan {
  const isSingle = cluster.topology === 'single'
  const broker = isSingle ? 1 : random.between(1, 3)
  const victim = cluster.topology === 'separate' && random.chance(0.1) ? CONTROLLER_ID : broker
  const isDamaging = random.chance(0.6)
  let fault: RoundPlan['fault'] = isDamaging
    ? random.pick(['none', 'none', 'none', 'crash point'])
    : random.pick([
        'none',
        'crash point',
        'torn flush',
        'failed call',
        'failed device',
        'failed device',
        'slow flushes',
        'full disk',
      ])
  if (cluster.logDirs > 1 && victim === broker && random.chance(0.3)) fault = 'move'
  const stops: RoundPlan['stop'][] = ['power cut', 'strict power cut']
  if (fault !== 'failed device' && fault !== 'torn flush') stops.push('kill')
  if (fault === 'none') stops.push('clean stop')
  // Two faults could erase both a sole copy and the evidence that it existed.
  const maxDamages = isSingle || victim === CONTROLLER_ID ? 1 : 2
  return {
    victim,
    batches: random.pick(
      fault === 'failed device' ? ['large', 'large', 'mixed'] : ['small', 'small', 'mixed', 'large'],
    ),
    // The longest load spans a high watermark checkpoint.
    loadMs: random.pick([300, 600, 1200, 2500, 6000]),
    fault,
    incident: 'none',
    stop: random.pick(stops),
    scope: isSingle || random.chance(0.75) ? 'all' : 'victim',
    idleMs: fault === 'none' ? random.pick([0, 0, 50, 2500]) : 0,
    damages: isDamaging ? random.between(1, maxDamages) : 0,
    linksPartition: random.chance(0.1),
    crashesInRecovery: random.chance(0.15),
    restart: isSingle ? 'together' : random.pick(['together', 'victim first', 'victim alone', 'victim last']),
    detailSeed: random.between(0, 2 ** 31),
  }
}
