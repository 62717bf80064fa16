// The results from which compatibility.ts writes its page.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { interopDir } from '../harness/cache.ts'

type Name = 'scenarios' | 'directories' | 'differential'

/** The result of one scenario with one client against Ottla. */
export interface Cell {
  readonly scenario: string
  readonly client: string
  verdict: 'pass' | 'fail' | 'impossible'
}

const DIR = join(interopDir, 'results')

export function writeResults(name: Name, results: unknown): void {
  mkdirSync(DIR, { recursive: true })
  writeFileSync(join(DIR, `${name}.json`), `${JSON.stringify(results, null, 1)}\n`)
}

export function readResults(name: Name): unknown {
  return JSON.parse(readFileSync(join(DIR, `${name}.json`), 'utf8'))
}
