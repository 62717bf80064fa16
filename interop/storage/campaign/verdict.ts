// Decides whether a round kept the promises of the storage layer.
import type { Damage } from './damage.ts'
import { type Contents, type Loss, METADATA } from './ledger.ts'
import { type ClusterPlan, CONTROLLER_ID, type RoundPlan } from './plan.ts'

/**
 * After the last fault or remedy, the cluster must be healthy and accept every kind of write within this time. It is
 * several times longer than a recovery, so that a busy machine does not reach it.
 */
export const PROGRESS_TIMEOUT_MS = 90_000
/** The persisted flush position trails by about a second. The rest allows for scheduling. */
export const BLIND_SPOT_MS = 1500
/** Files that can be rebuilt from the segments. */
const DERIVED_FILE = /(index|\.snapshot|leader-epoch-checkpoint)$/
/** The files of partitions other than the metadata log, and the WAL. Another replica can replace them. */
const REPLICATED_FILE = /^(TOPIC-N|__consumer_offsets-N|__transaction_state-N)\/|\.wal$/

type Rule =
  | 'loss'
  | 'silent loss'
  | 'false alarm'
  | 'no way forward'
  | 'needless remedy'
  | 'fatal error'
  | 'replicas differ'
  | 'wrong data'
  | 'unexpected exit'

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
  readonly remedies: readonly string[]
  readonly contents: Contents
}

/** The documented cases in which a sole replica loses its last second of writes without noticing. */
type BlindSpot = `blind spot (${'power cut' | 'kill'})`

export type Outcome = 'intact' | 'reported loss' | 'reported, nothing lost' | BlindSpot

/** Throws a Violation if the round broke a promise. */
export function judge(evidence: Evidence): Outcome {
  const { cluster, round, damages, losses, reports, remedies, contents } = evidence
  const hasIntactCopy = ({ partition }: Loss | LossReport): boolean => {
    const isSoleCopy = cluster.topology === 'single' || (round.victim === CONTROLLER_ID && partition === METADATA)
    return !isSoleCopy || !damages.some((damage) => canAffect(damage, partition))
  }
  const areRecordsIntact = damages.every(({ kind }) => DERIVED_FILE.test(kind))
  const avoidable = losses.filter((loss) => areRecordsIntact || hasIntactCopy(loss))
  if (avoidable.length > 0) throw new Violation('loss', describeLosses(avoidable, evidence.stoppedMs))
  const unfounded = reports.filter((report) => areRecordsIntact || hasIntactCopy(report) || isRefuted(report, contents))
  if (unfounded.length > 0) {
    throw new Violation(
      'false alarm',
      `data loss was reported for ${unfounded.map(({ partition }) => partition).join(', ')}`,
    )
  }
  if (remedies.length > 0 && !mayNeedOperator(evidence)) {
    throw new Violation('needless remedy', `the cluster needed ${remedies.join(', ')}, although it could heal itself`)
  }
  const unreported = losses.filter((loss) => !reports.some((report) => covers(report, loss)))
  const blindSpots = unreported.map((loss) => blindSpotOf(loss, evidence))
  if (blindSpots.includes(null)) throw new Violation('silent loss', describeLosses(unreported, evidence.stoppedMs))
  if (blindSpots.length > 0) return blindSpots[0]!
  if (losses.length > 0) return 'reported loss'
  return reports.length > 0 ? 'reported, nothing lost' : 'intact'
}

/** Whether the cluster serves a record at every offset that the report calls lost. */
function isRefuted({ partition, firstOffset, lastOffset }: LossReport, { logs }: Contents): boolean {
  const served = logs.get(partition)?.filter(({ offset }) => firstOffset <= offset && offset <= lastOffset) ?? []
  return served.length > 0 && served.length === lastOffset - firstOffset + 1
}

/** Only the loss of a sole copy, or of a node's identity or metadata, calls for a person. */
function mayNeedOperator({ cluster, round, damages }: Evidence): boolean {
  if (round.incident === 'lost majority') return true
  const isReplaceable = ({ kind }: Damage): boolean =>
    DERIVED_FILE.test(kind) || (cluster.topology !== 'single' && REPLICATED_FILE.test(kind))
  return !damages.every(isReplaceable)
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
