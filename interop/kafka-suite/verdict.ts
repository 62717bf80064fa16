// Compares results with the list of expected failures.
import type { MethodResult, TestResult } from './results.ts'

/** The README defines the categories. */
export type Category = 'fault' | 'difference' | 'unsupported' | 'timing' | 'internals' | 'plugin' | 'version'

export interface ExpectedFailure {
  readonly category: Category
  readonly reason: string
  /** What the error must match, so that the entry cannot hide another failure. */
  readonly error: RegExp
  /** Limits the entry to the invocations whose display name matches. The others must pass. */
  readonly variant?: RegExp
  /** Method names by class id. */
  readonly tests: Readonly<Record<string, readonly string[] | 'all'>>
}

function entriesFor(expected: readonly ExpectedFailure[], methodId: string, test: TestResult): ExpectedFailure[] {
  const [classId, method] = methodId.split('#') as [string, string]
  return expected.filter(({ tests, variant }) => {
    const methods = tests[classId] ?? []
    return (methods === 'all' || methods.includes(method)) && (variant?.test(test.name) ?? true)
  })
}

/** The entry that explains a failed test, if any. */
export function explanationOf(
  expected: readonly ExpectedFailure[],
  methodId: string,
  test: TestResult,
): ExpectedFailure | undefined {
  return entriesFor(expected, methodId, test).find(({ error }) => error.test(test.error ?? ''))
}

/** Describes each unexpected failure and each unexpected pass of a method. */
export function surprisesOf(expected: readonly ExpectedFailure[], { id, tests }: MethodResult): string[] {
  if (tests.length === 0) return [`${id}: JUnit reported no result`]
  return tests.flatMap((test) => {
    const label = tests.length === 1 ? id : `${id} (${test.name})`
    if (test.outcome === 'failed') {
      return explanationOf(expected, id, test) === undefined ? [`${label} failed: ${test.error}`] : []
    }
    const mustFail = entriesFor(expected, id, test).some(({ category }) => category !== 'timing')
    return mustFail && test.outcome === 'passed' ? [`${label} passed: remove it from expected-failures.ts`] : []
  })
}
