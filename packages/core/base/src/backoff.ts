import type { Random } from './random.ts'

/** Caps the exponent. Otherwise an initial delay of 0 would become `0 * Infinity`. */
const MAX_DOUBLINGS = 64

/**
 * Exponential backoff: the delay in ms after `retries` earlier retries. It begins at `firstMs`, and doubles up to
 * `maxMs`. With `random`, it takes one number from it for a jitter of 20 % in both directions, also above `maxMs`.
 */
export function backoffMs(retries: number, firstMs: number, maxMs: number, random?: Random): number {
  const delayMs = Math.min(maxMs, firstMs * 2 ** Math.min(retries, MAX_DOUBLINGS))
  return random === undefined ? delayMs : delayMs * (0.8 + 0.4 * random.float())
}
