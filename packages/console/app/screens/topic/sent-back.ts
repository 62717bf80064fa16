/** What this browser has sent back from a dead letter topic. The topic itself does not show it. */
import type { FailureReason } from '../../../src/record-types.ts'

export interface Sending {
  /** In ms since 1970. */
  readonly time: number
  readonly sent: number
  /** The reasons that the user chose, from `nameOf`. */
  readonly reasons: readonly string[]
  /** The choice in words. */
  readonly what: string
  /** True if the records were deleted from the dead letter topic afterwards. */
  readonly deleted: boolean
}

const KEPT = 20

export function nameOf({ origin, reason }: Pick<FailureReason, 'origin' | 'reason'>): string {
  return JSON.stringify([origin, reason])
}

/** The newest is the first. */
export function sendingsOf(stored: string): readonly Sending[] {
  return stored === '' ? [] : (JSON.parse(stored) as Sending[])
}

export function withSending(stored: string, sending: Sending): string {
  return JSON.stringify([sending, ...sendingsOf(stored)].slice(0, KEPT))
}

/** The last sending of one of these reasons whose records can still be in the topic. */
export function lastSending(sendings: readonly Sending[], reasons: readonly string[]): Sending | undefined {
  const last = sendings.find((one) => one.deleted || one.reasons.some((reason) => reasons.includes(reason)))
  return last?.deleted === true ? undefined : last
}
