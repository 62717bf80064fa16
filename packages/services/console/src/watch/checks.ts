/** What a check returns, and the problems that successive results leave active. */
import type { AlertKind } from '../operation-types.ts'

export type CheckResult = { readonly status: 'ok' } | CheckProblem | CheckUnknown

export interface CheckProblem {
  readonly status: 'problem'
  readonly kind: AlertKind
  readonly subject: string
  readonly isBad: boolean
  readonly text: string
  /** Only if the cluster reports when the condition began. */
  readonly since?: number
  /** The lesser problems of the same subject that this one is reported instead of. They have not ended. */
  readonly supersedes?: readonly AlertKind[]
}

export interface CheckUnknown {
  readonly status: 'unknown'
  /** What could not be checked, and why. */
  readonly text: string
  /** The problems that may exist unnoticed. */
  readonly kinds: readonly AlertKind[]
  /** True for a subject whose earlier problem this check could not have seen end. */
  readonly conceals: (subject: string) => boolean
}

export const OK: CheckResult = { status: 'ok' }

export function problem(found: Omit<CheckProblem, 'status'>): CheckProblem {
  return { status: 'problem', ...found }
}

export function unknown(
  kinds: readonly AlertKind[],
  text: string,
  conceals: CheckUnknown['conceals'] = () => true,
): CheckUnknown {
  return { status: 'unknown', kinds, text, conceals }
}

const MAX_NAMES = 3

/** One result for many subjects, which replace `%` in `text`. */
export function unknownFor(kinds: readonly AlertKind[], subjects: readonly string[], text: string): CheckResult {
  if (subjects.length === 0) return OK
  const more = subjects.length > MAX_NAMES ? ` and ${subjects.length - MAX_NAMES} more` : ''
  const names = subjects.slice(0, MAX_NAMES).join(', ') + more
  const all = new Set(subjects)
  return unknown(
    kinds,
    text.replace('%', () => names),
    (subject) => all.has(subject),
  )
}

export interface ActiveProblem extends CheckProblem {
  readonly since: number
  /** `unknown`: the latest poll could not check it, so `text` is the last one seen. */
  readonly state: 'present' | 'unknown' | 'superseded'
}

export function problemKey({ kind, subject }: Pick<CheckProblem, 'kind' | 'subject'>): string {
  return `${kind} ${subject}`
}

/** A problem begins when a check first finds it, and ends only when a check that could have found it does not. */
export function activeProblems(
  before: readonly ActiveProblem[],
  results: readonly CheckResult[],
  now: number,
): ActiveProblem[] {
  const earlier = new Map(before.map((old) => [problemKey(old), old]))
  const found = results.filter((result) => result.status === 'problem')
  const active = new Map<string, ActiveProblem>()
  for (const current of found) {
    const key = problemKey(current)
    active.set(key, { ...current, since: earlier.get(key)?.since ?? current.since ?? now, state: 'present' })
  }
  for (const { subject, text, supersedes = [] } of found) {
    for (const key of supersedes.map((kind) => problemKey({ kind, subject }))) {
      if (earlier.has(key)) active.set(key, { ...earlier.get(key)!, text, state: 'superseded' })
    }
  }
  const unknowns = results.filter((result) => result.status === 'unknown')
  for (const [key, old] of earlier) {
    if (!active.has(key) && unknowns.some(({ kinds, conceals }) => kinds.includes(old.kind) && conceals(old.subject))) {
      active.set(key, { ...old, state: old.state === 'superseded' ? old.state : 'unknown' })
    }
  }
  return [...active.values()]
}
