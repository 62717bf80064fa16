/**
 * A file with a line of JSON for each seed that passed. With it, a long campaign can stop, and go on later where it
 * was.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import type { SeedOutcome } from './seed-outcome.ts'

/** Returns the seeds that passed in earlier runs. */
export function readJournal(file: string): SeedOutcome[] {
  if (!existsSync(file)) return []
  const lines = readFileSync(file, 'utf8').split('\n')
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as SeedOutcome)
}

/** A seed that failed is not written, so the next run tries it again. */
export function addToJournal(file: string, outcome: SeedOutcome): void {
  if (outcome.violations.length === 0) appendFileSync(file, `${JSON.stringify(outcome)}\n`)
}
