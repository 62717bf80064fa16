/** Abbreviated durations, with the exact value on hover. */
import type { VNode } from 'preact'
import { ago, duration, exactDuration, formatTimestamp } from '../format.ts'

export function Duration({ ms }: { readonly ms: number | null }): VNode {
  return <span title={exactDuration(ms)}>{duration(ms)}</span>
}

export function Ago({ time, now }: { readonly time: number | null; readonly now: number }): VNode {
  return <span title={time === null ? 'unknown' : formatTimestamp(time)}>{ago(time, now)}</span>
}
