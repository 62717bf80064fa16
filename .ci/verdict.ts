// Turns what a stage has reported into its result.

export interface Counts {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
}

/** What reporter.ts writes about a test file in `interop/`. */
export interface Report extends Counts {
  readonly skipReasons: readonly string[]
  readonly errors: readonly { readonly name: string; readonly where: string; readonly message: string }[]
}

export interface Verdict extends Counts {
  readonly state: 'passed' | 'failed' | 'skipped'
  readonly notes: readonly string[]
  /** True if each failure was an outside program that did not start or timed out. */
  readonly mayRetry: boolean
}

/** Reads the last line with counts. Returns null if there is none. */
export function reportIn(output: string): Report | null {
  const last = [...output.matchAll(/^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/gm)].at(-1)
  if (last === undefined) return null
  return {
    passed: Number(last[1]),
    failed: Number(last[2]),
    skipped: Number(last[3] ?? 0),
    skipReasons: [],
    errors: [],
  }
}

/** `status` is the exit status of the stage, or the reason why it has none. */
export function verdictOf(report: Report | null, status: number | string): Verdict {
  if (report === null) {
    return {
      state: 'failed',
      passed: 0,
      failed: 1,
      skipped: 0,
      notes: [`no counts, ended with ${status}`],
      mayRetry: false,
    }
  }
  const { passed, failed, skipped, errors, skipReasons } = report
  if (failed > 0 || status !== 0) {
    const notes = errors.map(({ where, message }) => `${where}: ${message}`)
    const mayRetry = errors.length > 0 && errors.every(({ name }) => name === 'OutsideProgramError')
    return {
      state: 'failed',
      passed,
      failed: Math.max(failed, 1),
      skipped,
      notes: failed > 0 ? notes : [`ended with ${status}`],
      mayRetry,
    }
  }
  if (passed > 0) return { state: 'passed', passed, failed, skipped, notes: skipReasons, mayRetry: false }
  return skippedVerdict(skipReasons.length > 0 ? skipReasons : ['it checked nothing'], Math.max(skipped, 1))
}

export function skippedVerdict(reasons: readonly string[], skipped = 1): Verdict {
  return { state: 'skipped', passed: 0, failed: 0, skipped, notes: reasons, mayRetry: false }
}

/** For runs that provide everything a stage needs: there, a skipped stage means that the set-up is broken. */
export function failIfSkipped(verdict: Verdict): Verdict {
  if (verdict.state !== 'skipped') return verdict
  return { ...verdict, state: 'failed', failed: 1, notes: verdict.notes.map((note) => `skipped: ${note}`) }
}

export function lineOf(all: readonly Counts[]): string {
  const sum = (key: keyof Counts): number => all.reduce((total, counts) => total + counts[key], 0)
  return `${sum('passed')} passed, ${sum('failed')} failed${sum('skipped') > 0 ? `, ${sum('skipped')} skipped` : ''}`
}
