/** Executes a reassignment plan with limited concurrency and bandwidth. */
import { type Clock, settledWithin, sleep } from '@ottla/base'
import type { Admin } from '../admin/admin.ts'
import { partial } from '../admin/partial.ts'
import { KafkaError } from '../errors.ts'
import { type BrokerReport, measureMove } from './broker-report.ts'
import { LagTrend } from './lag-trend.ts'
import { fetchReport } from './layout.ts'
import { copiedBytes, type Move, nameOf } from './model.ts'
import { removeThrottle, restoreThrottle, setThrottle } from './throttle.ts'

/** The maximum number of partitions that move at the same time. After a stop, only these are cancelled. */
const MAX_CONCURRENT_MOVES = 50
const POLL_MS = 1000
/** Long enough to span the bursts in which a throttled replica copies. */
const TREND_WINDOW_MS = 30_000
const REPORT_TIMEOUT_MS = 5000
/** A broker's metadata may lag behind the controller's list of reassignments. */
const VERIFICATION_ATTEMPTS = 15

export interface MoveProgress {
  readonly copiedBytes: number
  /** The current lag of the running moves, plus the planned size of those that wait. */
  readonly remainingBytes: number
  /** Infinity if the new replicas are not catching up, and null if it is too early to tell. */
  readonly remainingMs: number | null
}

interface MoveOptions {
  /** For each broker. null: no limit. */
  readonly bytesPerSecond: number | null
  /** The brokers that must end without replicas, apart from those of the partitions that cannot move. */
  readonly drain?: readonly number[] | undefined
  readonly progress: (progress: MoveProgress) => void
  readonly clock: Clock
  /** Cancels the moves. Unfinished partitions stay on their old brokers. */
  readonly signal: AbortSignal
}

/**
 * Resolves to the number of completed moves. Rejects with a KafkaError if the result differs from the plan, because
 * another client has changed partitions in the meantime.
 */
export async function runMoves(admin: Admin, moves: readonly Move[], options: MoveOptions): Promise<number> {
  const { bytesPerSecond, progress, clock, signal } = options
  const stopped = new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))
  const running = new Map<string, Move>()
  let trend = new LagTrend(TREND_WINDOW_MS)
  let completed = 0
  let completedBytes = 0
  try {
    if (bytesPerSecond !== null) await setThrottle(admin, moves, bytesPerSecond)
    const waiting = [...moves]
    while (!signal.aborted && (waiting.length > 0 || running.size > 0)) {
      const batch = await stillApplicable(admin, waiting.splice(0, MAX_CONCURRENT_MOVES - running.size))
      if (bytesPerSecond !== null) await restoreThrottle(admin, [...running.values(), ...batch], bytesPerSecond)
      await start(admin, batch, running)
      for (const move of await takeCompleted(admin, running)) {
        completed++
        // Empty partitions, for example, make progress without reducing the lag.
        if (!Number.isFinite(trend.remainingMs)) trend = new LagTrend(TREND_WINDOW_MS)
        completedBytes += copiedBytes(move)
      }
      if (running.size === 0) continue
      const measured = await measure(admin, [...running.values()])
      const remainingBytes = waiting.reduce((sum, move) => sum + copiedBytes(move), measured.lagBytes)
      trend.record(clock.monotonic(), remainingBytes)
      progress({ copiedBytes: completedBytes + measured.copiedBytes, remainingBytes, remainingMs: trend.remainingMs })
      await settledWithin(clock, POLL_MS, stopped)
    }
  } finally {
    try {
      if (running.size > 0) await cancel(admin, running)
    } finally {
      if (bytesPerSecond !== null) await removeThrottle(admin)
    }
  }
  if (!signal.aborted) await verify(admin, moves, options)
  return completed
}

/** A plan can be hours old, and its targets would undo later changes. Kafka has no conditional reassignment. */
async function stillApplicable(admin: Admin, moves: readonly Move[]): Promise<Move[]> {
  if (moves.length === 0) return []
  const { succeeded } = await partial(admin.topics.describe([...new Set(moves.map(({ topic }) => topic))]))
  const topics = new Map(succeeded.map(({ name, partitions }) => [name, partitions]))
  return moves.filter((move) =>
    isAsPlanned(move, topics.get(move.topic)?.find(({ index }) => index === move.partition)?.replicas ?? []),
  )
}

/** True if a partition is where the plan found it. `current` includes the replicas that are being added or removed. */
export function isAsPlanned(
  {
    replicas,
    movingTo = replicas,
  }: { readonly replicas: readonly number[]; readonly movingTo?: readonly number[] | undefined },
  current: readonly number[],
): boolean {
  // A reassignment that was in progress may have been cancelled, have completed, or still be running.
  return [replicas, movingTo, [...replicas, ...movingTo]].some((expected) => hasSameBrokers(expected, current))
}

/** A reassignment also leaves the controller's list when it is cancelled or replaced. */
async function verify(admin: Admin, moves: readonly Move[], { clock, drain = [] }: MoveOptions): Promise<void> {
  const targets = new Map(moves.map((move) => [nameOf(move), move.target]))
  for (let attempt = 1; ; attempt++) {
    const misplaced = (await admin.topics.list({ internal: true })).flatMap(({ name: topic, partitions }) =>
      partitions.flatMap(({ index: partition, replicas, isr, leader }) => {
        const name = nameOf({ topic, partition })
        const target = targets.get(name)
        if (target !== undefined) return hasSameBrokers(target, replicas) ? [] : name
        return leader >= 0 && isr.some((id) => drain.includes(id)) ? name : []
      }),
    )
    if (misplaced.length === 0) return
    if (attempt === VERIFICATION_ATTEMPTS) {
      const others = misplaced.length > 1 ? ` and ${misplaced.length - 1} more` : ''
      throw new KafkaError(
        'INVALID_REPLICA_ASSIGNMENT',
        `the reassignment is incomplete, because another client has created or reassigned ${misplaced[0]}${others} since it was planned. Start it again`,
      )
    }
    await sleep(clock, POLL_MS)
  }
}

function hasSameBrokers(left: readonly number[], right: readonly number[]): boolean {
  return left.every((id) => right.includes(id)) && right.every((id) => left.includes(id))
}

async function start(admin: Admin, moves: readonly Move[], running: Map<string, Move>): Promise<void> {
  if (moves.length === 0) return
  for (const move of moves) running.set(nameOf(move), move)
  const requested = moves.map(({ topic, partition, target }) => ({ topic, partition, replicas: target }))
  const { failed } = await partial(admin.replicas.reassign(requested))
  for (const [name, error] of failed) {
    running.delete(name)
    // The topic was deleted after the plan was made.
    if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
  }
}

/** Removes completed moves from `running` and elects their preferred leaders. */
async function takeCompleted(admin: Admin, running: Map<string, Move>): Promise<Move[]> {
  const inProgress = new Set((await admin.replicas.reassignments()).map(nameOf))
  const done = [...running.values()].filter((move) => !inProgress.has(nameOf(move)))
  for (const move of done) running.delete(nameOf(move))
  // If a preferred leader is not ready yet, the controller elects it later.
  if (done.length > 0) await partial(admin.replicas.electLeaders('preferred', done))
  return done
}

async function measure(admin: Admin, moves: readonly Move[]): Promise<{ copiedBytes: number; lagBytes: number }> {
  const involved = new Set(moves.flatMap(({ replicas, target }) => [...replicas, ...target]))
  const brokers = (await admin.cluster.describe()).brokers.filter(({ id, isFenced }) => involved.has(id) && !isFenced)
  const reports = new Map<number, BrokerReport>()
  // A broker that restarts only delays its moves, so its missing report must not cancel them.
  await Promise.allSettled(
    brokers.map(async ({ id }) =>
      reports.set(id, await fetchReport(admin, id, moves, { totalTimeoutMs: REPORT_TIMEOUT_MS })),
    ),
  )
  const measured = moves.map((move) => measureMove(reports, move))
  return {
    copiedBytes: measured.reduce((sum, move) => sum + move.copiedBytes, 0),
    lagBytes: measured.reduce((sum, move) => sum + move.lagBytes, 0),
  }
}

async function cancel(admin: Admin, running: ReadonlyMap<string, Move>): Promise<void> {
  const requested = [...running.values()].map(({ topic, partition }) => ({ topic, partition, replicas: null }))
  // Some moves may be complete by now, so they cannot be cancelled.
  await partial(admin.replicas.reassign(requested))
}
