// Decides whether a round kept the promises of the storage layer.
import type { Damage } from './damage.ts'
import { type Loss, METADATA } from './ledger.ts'
import { type ClusterPlan, CONTROLLER_ID, type RoundPlan } from './plan.ts'

/** How long the cluster may make no progress. This is a hang guard, several times longer than a recovery. */
export const PROGRESS_TIMEOUT_MS = 90_000
/** The persisted flush position trails by about a second. The rest allows for scheduling. */
export const BLIND_SPOT_MS = 1500
/** Files that can be rebuilt from the segments. */
const DERIVED_FILE = /(index|\.snapshot|leader-epoch-checkpoint)$/

type Rule =
  'loss' | 'silent loss' | 'false alarm' | 'no way forward' | 'replicas differ' | 'wrong data' | 'unexpected exit'

export class Violation extends Error {
  constructor(rule: Rule, details: string) {
    super(`${rule}: ${details}`)
  }
}

/** A loss that the cluster has reported to the operator. Both offsets are inclusive. */
export interface LossReport {
  readonly partition: string
  readonly firstOffset: number
  readonly lastOffset: number
}

export interface Evidence {
  readonly cluster: ClusterPlan
  readonly round: RoundPlan
  readonly damages: readonly Damage[]
  readonly stoppedMs: number
  readonly losses: readonly Loss[]
  readonly reports: readonly LossReport[]
}

/** The documented cases in which a sole replica loses its last second of writes without noticing. */
type BlindSpot = `blind spot (${'power cut' | 'kill'})`

export type Outcome = 'intact' | 'reported loss' | 'reported, nothing lost' | BlindSpot

/** Throws a Violation if the round broke a promise. */
export function judge(evidence: Evidence): Outcome {
  const { cluster, round, damages, losses, reports } = evidence
  const hasIntactCopy = ({ partition }: Loss | LossReport): boolean => {
    const isSoleCopy = cluster.topology === 'single' || (round.victim === CONTROLLER_ID && partition === METADATA)
    return !isSoleCopy || !damages.some((damage) => canAffect(damage, partition))
  }
  const areRecordsIntact = damages.every(({ kind }) => DERIVED_FILE.test(kind))
  const avoidable = losses.filter((loss) => areRecordsIntact || hasIntactCopy(loss))
  if (avoidable.length > 0) throw new Violation('loss', describeLosses(avoidable, evidence.stoppedMs))
  const unfounded = reports.filter(hasIntactCopy)
  if (unfounded.length > 0) {
    throw new Violation(
      'false alarm',
      `data loss was reported for ${unfounded.map(({ partition }) => partition).join(', ')}`,
    )
  }
  const unreported = losses.filter((loss) => !reports.some((report) => covers(report, loss)))
  const blindSpots = unreported.map((loss) => blindSpotOf(loss, evidence))
  if (blindSpots.includes(null)) throw new Violation('silent loss', describeLosses(unreported, evidence.stoppedMs))
  if (blindSpots.length > 0) return blindSpots[0]!
  if (losses.length > 0) return 'reported loss'
  return reports.length > 0 ? 'reported, nothing lost' : 'intact'
}

/** Damage within the directory of one partition excuses nothing in another. */
function canAffect({ path, operation }: Damage, partition: string): boolean {
  const owner = /\/data\/([a-z_]+-\d+)(\/|$)/.exec(path)?.[1]
  return owner === undefined || owner === partition || operation === 'delete all'
}

function covers({ partition, firstOffset, lastOffset }: LossReport, loss: Loss): boolean {
  const offset = loss.offset ?? firstOffset
  return partition === loss.partition && firstOffset <= offset && offset <= lastOffset
}

/** Returns null unless the write was acknowledged just before a crash, and the damage hit a file that it relied on. */
function blindSpotOf({ partition, acknowledgedMs }: Loss, { round, damages, stoppedMs }: Evidence): BlindSpot | null {
  if (round.stop === 'clean stop' || stoppedMs - acknowledgedMs > BLIND_SPOT_MS) return null
  const { operation, path } = damages[0]!
  const isOwnFile = path.includes(`/${partition}/`)
  const heldWrite = path.endsWith('.wal') ? partition !== METADATA : isOwnFile && path.endsWith('.log')
  if (!heldWrite || operation.startsWith('delete')) return null
  return round.stop === 'kill' ? 'blind spot (kill)' : 'blind spot (power cut)'
}

export function describeLosses(losses: readonly Loss[], stoppedMs: number): string {
  const ranges = Array.from(
    Map.groupBy(losses, ({ partition }) => partition),
    ([partition, missing]) =>
      missing[0]!.offset === null ? partition : `${partition} ${missing[0]!.offset}..${missing.at(-1)!.offset}`,
  )
  const oldestMs = Math.min(...losses.map(({ acknowledgedMs }) => acknowledgedMs))
  const age = oldestMs === 0 ? 'an earlier round' : `${stoppedMs - oldestMs} ms before the stop`
  return `${losses.length} acknowledged writes are missing (${ranges.join(', ')}), the oldest from ${age}`
}
