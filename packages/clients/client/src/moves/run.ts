/** Executes a reassignment plan with limited concurrency and bandwidth. */
import { type Clock, settledWithin } from '@ottla/base'
import type { Admin } from '../admin/admin.ts'
import { partial } from '../admin/partial.ts'
import { type BrokerReport, measureMove } from './broker-report.ts'
import { LagTrend } from './lag-trend.ts'
import { fetchReport } from './layout.ts'
import { copiedBytes, type Move, nameOf } from './model.ts'
import { removeThrottle, setThrottle } from './throttle.ts'

/** The maximum number of partitions that move at the same time. After a stop, only these are cancelled. */
const MAX_CONCURRENT_MOVES = 50
const POLL_MS = 1000
/** Long enough to span the bursts in which a throttled replica copies. */
const TREND_WINDOW_MS = 30_000
const REPORT_TIMEOUT_MS = 5000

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
  readonly progress: (progress: MoveProgress) => void
  readonly clock: Clock
  /** Cancels the moves. Unfinished partitions stay on their old brokers. */
  readonly signal: AbortSignal
}

/** Resolves to the number of completed moves. */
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
      await start(admin, waiting.splice(0, MAX_CONCURRENT_MOVES - running.size), running)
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
  return completed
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
