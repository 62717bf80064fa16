/** Finds and describes earlier redrives from a dead letter topic. */
import type { Redrive } from '../../../src/team-types.ts'
import { plural } from '../../format.ts'

/** The last sending of one of these reasons whose records can still be in the topic. */
export function lastRedrive(redrives: readonly Redrive[], wanted: readonly string[]): Redrive | undefined {
  return redrives.find(
    ({ isStillHere, reasons }) => isStillHere && (reasons?.some((one) => wanted.includes(one)) ?? true),
  )
}

export function redriveInWords({ user, state, sent, what }: Redrive): string {
  const who = user?.replace(/^User:/, '') ?? 'A user of the console'
  if (state === 'started') return `${who} began a redrive. ${what} This still runs, or it broke off.`
  return `${who} redrove ${plural(sent, 'record')}. ${what}${state === 'stopped' ? ' This stopped before the end.' : ''}`
}
