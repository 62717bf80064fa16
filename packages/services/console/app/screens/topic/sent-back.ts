/** Finds and describes earlier sendings from a dead letter topic. */
import type { Sending } from '../../../src/team-types.ts'
import { plural } from '../../format.ts'

/** The last sending of one of these reasons whose records can still be in the topic. */
export function lastSending(sendings: readonly Sending[], wanted: readonly string[]): Sending | undefined {
  return sendings.find(
    ({ isStillHere, reasons }) => isStillHere && (reasons?.some((one) => wanted.includes(one)) ?? true),
  )
}

export function sendingInWords({ user, state, sent, what }: Sending): string {
  const who = user?.replace(/^User:/, '') ?? 'A user of the console'
  if (state === 'started') return `${who} began to send records back. ${what} This still runs, or it broke off.`
  return `${who} sent ${plural(sent, 'record')} back for another try. ${what}${state === 'stopped' ? ' This stopped before the end.' : ''}`
}
