// The tests that fail on Ottla. A listed test that passes fails the run, so a fix must also remove its entry.
import type { ExpectedFailure } from './verdict.ts'

export const EXPECTED_FAILURES: readonly ExpectedFailure[] = []
