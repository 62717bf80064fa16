/** Timers for configured durations. Node's own timers fire after 1 ms if the delay exceeds 2^31 - 1 ms. */
import { sleep } from '@ottla/base'
import { NodeClock } from '@ottla/io-node'

/** Resolves after `delayMs`, or as soon as `signal` aborts. */
export function pause(delayMs: number, signal?: AbortSignal): Promise<void> {
  return sleep(new NodeClock(), delayMs, signal)
}

/** Caps a timeout at what Node's timers support, almost 25 days. */
export function cappedTimeout(timeoutMs: number): number {
  return Math.min(timeoutMs, 2 ** 31 - 1)
}
