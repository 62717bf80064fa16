/** Abbreviated durations, with the exact value on hover. */
import type { VNode } from 'preact'
import { formatAgo, formatDuration, formatExactDuration, formatTimestamp } from '../format.ts'

export function Duration({ ms }: { readonly ms: number | null }): VNode {
  return <span title={formatExactDuration(ms)}>{formatDuration(ms)}</span>
}

export function TimeAgo({ time, now }: { readonly time: number | null; readonly now: number }): VNode {
  return <span title={time === null ? 'unknown' : formatTimestamp(time)}>{formatAgo(time, now)}</span>
}
