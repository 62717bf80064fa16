import type { Run } from './selection.ts'

interface Mutant {
  readonly status: string
  readonly replacement: string
  /** Lines and columns start at 1. */
  readonly location: Readonly<Record<'start' | 'end', { readonly line: number; readonly column: number }>>
}

/** The part of Stryker's JSON report that is used here. */
export interface Report {
  readonly files: Readonly<Record<string, { readonly source: string; readonly mutants: readonly Mutant[] }>>
}

const isDetected = ({ status }: Mutant): boolean => status === 'Killed' || status === 'Timeout'
const isMissed = ({ status }: Mutant): boolean => status === 'Survived' || status === 'NoCoverage'

function formatSurvivor(
  path: string,
  source: string,
  { status, replacement, location: { start, end } }: Mutant,
): string {
  const line = source.split('\n')[start.line - 1]!
  const condition = line.slice(start.column - 1, end.line === start.line ? end.column - 1 : undefined)
  return `${path}:${start.line}: ${status === 'Survived' ? 'survived' : 'not covered'}: ${condition} -> ${replacement}`
}

/** Lists the survivors and the scores, and compares the scores with their thresholds. */
export function judge(
  { name, scores }: Pick<Run, 'name' | 'scores'>,
  report: Report,
): { lines: string[]; hasPassed: boolean } {
  const files = Object.entries(report.files)
  const lines = files.flatMap(([path, { source, mutants }]) =>
    mutants
      .filter(isMissed)
      .sort((left, right) => left.location.start.line - right.location.start.line)
      .map((mutant) => formatSurvivor(path, source, mutant)),
  )
  let hasPassed = true
  for (const { label, modules, minScore } of scores) {
    const mutants = files.flatMap(([path, file]) => (modules.includes(path) ? file.mutants : []))
    const detected = mutants.filter(isDetected).length
    const total = detected + mutants.filter(isMissed).length
    const score = total === 0 ? 100 : Math.floor((100 * detected) / total)
    const isMet = score >= (minScore ?? 0)
    const verdict = minScore === null ? 'no threshold' : `${isMet ? 'meets' : 'BELOW'} the threshold of ${minScore} %`
    lines.push(`${name}, ${label}: detected ${detected} of ${total} mutants (${score} %), ${verdict}`)
    hasPassed &&= isMet
  }
  return { lines, hasPassed }
}
