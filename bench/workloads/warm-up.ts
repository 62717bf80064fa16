/** Decides when a server is warm. The rule is the same for both systems. */
import { keptUp, medianOf, type Sample, type WarmUp } from './results.ts'

/** Smaller gains are within the noise of a short window. */
const MIN_GAIN = [
  ['cpuMicrosPerRecord', 0.03],
  ['p50Ms', 0.05],
  ['p99Ms', 0.15],
] as const
/** On a saturated machine, the figures of a JVM can plateau while its compiler still has a long queue. */
const MAX_COMPILER_CORES = 0.05

/** Whether the last two windows sustained `rate` and were no better than the two before them. */
export function isWarm(windows: readonly Sample[], rate: number): boolean {
  if (windows.length < 4) return false
  const [earlier, recent] = [windows.slice(-4, -2), windows.slice(-2)]
  const isImproving = MIN_GAIN.some(
    ([metric, gain]) => medianOf(recent, metric) < medianOf(earlier, metric) * (1 - gain),
  )
  return !isImproving && keptUp(recent, rate) && medianOf(recent, 'compilerCores') <= MAX_COMPILER_CORES
}

export async function warmUp(
  sample: (seconds: number) => Promise<Sample>,
  rate: number,
  maxSeconds: number,
): Promise<WarmUp> {
  const windowSeconds = Math.min(maxSeconds / 4, Math.max(2, maxSeconds / 24))
  const began = performance.now()
  const elapsed = (): number => (performance.now() - began) / 1000
  const windows: Sample[] = []
  while (!isWarm(windows, rate) && elapsed() < maxSeconds) windows.push(await sample(windowSeconds))
  return { seconds: elapsed(), capped: !isWarm(windows, rate) }
}
