/**
 * A file with a line of JSON for each run of a seed. With it, a long campaign can stop, and go on later where it
 * was.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import type { SeedOutcome } from './seed-outcome.ts'

/** Returns the outcomes of earlier runs. */
export function readJournal(file: string): SeedOutcome[] {
  if (!existsSync(file)) return []
  const lines = readFileSync(file, 'utf8').split('\n')
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as SeedOutcome)
}

export function addToJournal(file: string, outcome: SeedOutcome): void {
  appendFileSync(file, `${JSON.stringify(outcome)}\n`)
}
