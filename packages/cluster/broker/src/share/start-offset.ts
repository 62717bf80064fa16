import type { PartitionLog } from '@ottla/log'

/**
 * Where a new share group begins to read. `reset` is its `share.auto.offset.reset`: `latest`, `earliest`, or
 * `by_duration:PT1H`.
 */
export async function resolveFirstOffset(log: PartitionLog, reset: string, nowMs: number): Promise<number> {
  if (reset === 'earliest') return log.logStartOffset
  if (reset === 'latest') return log.highWatermark
  const found = await log.offsetForTimestamp(nowMs - parseDurationMs(reset.slice(reset.indexOf(':') + 1)))
  return Math.min(found?.offset ?? Infinity, log.highWatermark)
}

/** The length of a duration such as `P1DT2H3M4.5S`. The validator of the config has checked its form. */
function parseDurationMs(text: string): number {
  const [, days, hours, minutes, seconds] = /^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?$/i.exec(text)!
  return (
    Number(days ?? 0) * 86_400_000 +
    Number(hours ?? 0) * 3_600_000 +
    Number(minutes ?? 0) * 60_000 +
    Number(seconds ?? 0) * 1000
  )
}
