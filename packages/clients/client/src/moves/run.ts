/** Executes a reassignment plan with limited concurrency and bandwidth. */
import { type Clock, settledWithin } from '@ottla/base'
import type { Admin } from '../admin/admin.ts'
import { partial } from '../admin/partial.ts'
import { addedReplicas, type Move, nameOf } from './plan.ts'
import { removeThrottle, setThrottle } from './throttle.ts'

/** The maximum number of partitions that move at the same time. After a stop, only these are cancelled. */
const MAX_CONCURRENT_MOVES = 50
const POLL_MS = 1000

export interface MoveOptions {
  /** For each broker. null: no limit. */
  readonly bytesPerSecond: number | null
  /** Called with the total bytes copied so far. */
  readonly progress: (bytes: number) => void
  readonly clock: Clock
  /** Cancels the moves. Unfinished partitions stay on their old brokers. */
  readonly signal: AbortSignal
}

/** Resolves to the number of completed moves. */
export async function runMoves(admin: Admin, moves: readonly Move[], options: MoveOptions): Promise<number> {
  const { bytesPerSecond, progress, clock, signal } = options
  const stopped = new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))
  const running = new Map<string, Move>()
  let completed = 0
  let completedBytes = 0
  try {
    if (bytesPerSecond !== null) await setThrottle(admin, moves, bytesPerSecond)
    const waiting = [...moves]
    while (!signal.aborted && (waiting.length > 0 || running.size > 0)) {
      await start(admin, waiting.splice(0, MAX_CONCURRENT_MOVES - running.size), running)
      for (const move of await takeCompleted(admin, running)) {
        completed++
        completedBytes += copiedBytes(move)
      }
      if (running.size === 0) continue
      progress(completedBytes + (await bytesSoFar(admin, running)))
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

/** Bytes that the new brokers of a partition have to copy. */
export function copiedBytes(move: Move): number {
  return move.bytes * addedReplicas(move).length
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

async function bytesSoFar(admin: Admin, running: ReadonlyMap<string, Move>): Promise<number> {
  const brokers = new Set([...running.values()].flatMap(addedReplicas))
  let sum = 0
  for (const { brokerId, replicas } of await admin.cluster.logDirectories([...brokers])) {
    for (const replica of replicas) {
      const move = running.get(nameOf(replica))
      if (move !== undefined && addedReplicas(move).includes(brokerId)) sum += Math.min(replica.bytes, move.bytes)
    }
  }
  return sum
}

async function cancel(admin: Admin, running: ReadonlyMap<string, Move>): Promise<void> {
  const requested = [...running.values()].map(({ topic, partition }) => ({ topic, partition, replicas: null }))
  // Some moves may be complete by now, so they cannot be cancelled.
  await partial(admin.replicas.reassign(requested))
}
