/** Periodic work that may write many records, such as expiring offsets. */
import type { Decision, ShardTimers } from '@ottla/state-machine'

/** Bounds the time for which one step occupies the event loop. */
export const MAX_SWEEP_RECORDS = 500

/**
 * Runs `step` every `intervalMs`, and again in the next turn whenever it returns `MAX_SWEEP_RECORDS` or more. Its
 * records must be divisible: see `Decision.isDivisible`.
 */
export function scheduleSweep<R>(
  timers: ShardTimers<R>,
  key: string,
  intervalMs: number,
  step: (now: number) => Decision<R, void>,
): void {
  const operation = (now: number): Decision<R, void> => {
    const decision = step(now)
    timers.schedule(key, decision.records.length >= MAX_SWEEP_RECORDS ? 1 : intervalMs, operation)
    return { ...decision, isDivisible: true }
  }
  timers.schedule(key, intervalMs, operation)
}
