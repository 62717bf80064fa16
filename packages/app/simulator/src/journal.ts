/** A JSON Lines file with the outcome of each seed, from which an interrupted campaign resumes. */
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
