import type { FailureReason } from '../record-types.ts'

/** Records with the same origin and reason get the same name. */
export function nameOf({ origin, reason }: Pick<FailureReason, 'origin' | 'reason'>): string {
  return JSON.stringify([origin, reason])
}
