/** Abbreviated numbers, with the exact value on hover. */
import type { VNode } from 'preact'
import type { Int64 } from '../../src/api-types.ts'
import { formatBytes, formatCount, formatExact, formatExactBytes } from '../format.ts'

interface AmountProps {
  readonly of: Int64 | number | null
}

export function Count({ of }: AmountProps): VNode {
  return <span title={formatExact(of)}>{formatCount(of)}</span>
}

export function Size({ of }: AmountProps): VNode {
  return <span title={formatExactBytes(of)}>{formatBytes(of)}</span>
}
