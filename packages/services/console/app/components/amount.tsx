/** Abbreviated numbers, with the exact value on hover. */
import type { VNode } from 'preact'
import type { Int64 } from '../../src/api-types.ts'
import { bytes, count, exact, exactBytes } from '../format.ts'

interface AmountProps {
  readonly of: Int64 | number | null
}

export function Count({ of }: AmountProps): VNode {
  return <span title={exact(of)}>{count(of)}</span>
}

export function Size({ of }: AmountProps): VNode {
  return <span title={exactBytes(of)}>{bytes(of)}</span>
}
