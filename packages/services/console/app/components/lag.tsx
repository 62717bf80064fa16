/** Draws consumer lag as a bar that ends at "now", on a logarithmic time scale. */
import type { VNode } from 'preact'
import type { GroupRow } from '../../src/api-types.ts'
import { formatDuration, formatExactDuration } from '../format.ts'
import { Count } from './amount.tsx'

const SCALE_MAX_SECONDS = 400
/** The default time lag at which a group counts as late. */
const DEFAULT_LAG_THRESHOLD_MS = 15_000

interface LagProps {
  readonly ms: number | null
  readonly lateMs?: number
}

function percent(ms: number): string {
  const share = Math.log(1 + (3 * ms) / 1000) / Math.log(1 + 3 * SCALE_MAX_SECONDS)
  return `${Math.min(100, share * 100).toFixed(1)}%`
}

export function LagBar({ ms, lateMs = DEFAULT_LAG_THRESHOLD_MS }: LagProps): VNode | null {
  return ms === null ? null : <i class={ms >= lateMs ? 'late' : ''} style={{ '--at': percent(ms) }} />
}

/** `marks` in ms. */
export function Axis({ marks }: { readonly marks: readonly number[] }): VNode {
  return (
    <>
      {marks.map((mark) => (
        <span key={mark} style={{ '--at': percent(mark) }}>
          {formatDuration(mark)}
        </span>
      ))}
      <span style={{ '--at': '0%' }}>now</span>
    </>
  )
}

export function TimeLag({ ms, lateMs = DEFAULT_LAG_THRESHOLD_MS }: LagProps): VNode {
  return (
    <span class={ms !== null && ms >= lateMs ? 'warn-text' : ''} title={formatExactDuration(ms)}>
      {formatDuration(ms)}
    </span>
  )
}

/** A group's lag in records, marked if it is only a lower bound. */
export function RecordLag({ of: { unread, isPartial } }: { readonly of: GroupRow }): VNode {
  return (
    <>
      {isPartial && unread !== null && '≥ '}
      <Count of={unread} />
    </>
  )
}
