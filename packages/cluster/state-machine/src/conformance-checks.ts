/** Assertions for the conformance suite, which must not depend on a particular test runner. */
import { assert } from '@ottla/base'
import type { LogUnderTest } from './log-under-test.ts'
import type { ReplicatedLog } from './replicated-log.ts'

/** Opens a new log, and waits until it has finished its own work. */
export async function openSettled<R>(open: () => Promise<LogUnderTest<R>>): Promise<LogUnderTest<R>> {
  const fixture = await open()
  await fixture.settle()
  return fixture
}

/**
 * Returns the numbers of the records in each batch from an offset on. Leaves out batches that the log has written by
 * itself.
 */
export async function readRecordNumbers<R>(fixture: LogUnderTest<R>, fromOffset: number): Promise<number[][]> {
  const found: number[][] = []
  const log: ReplicatedLog<R> = fixture.log
  let previousEnd = -1
  for await (const batch of log.read(fromOffset)) {
    assert(batch.endOffset > fromOffset, 'a batch below the offset asked for')
    assert(batch.baseOffset >= previousEnd, 'batches out of order')
    previousEnd = batch.endOffset
    const testRecords = batch.records.map(({ record }) => fixture.numberOf(record)).filter((n) => n !== null)
    if (testRecords.length > 0) found.push(testRecords)
  }
  return found
}

export function assertEqual(actual: unknown, expected: unknown, what: string): void {
  const [a, b] = [JSON.stringify(actual), JSON.stringify(expected)]
  if (a !== b) throw new Error(`${what}: ${a}, expected ${b}`)
}

export function fail(): never {
  throw new Error('the log lost records or its term without a reason')
}
