/**
 * Tests that every ReplicatedLog must pass. They are data, so that any test runner can run them:
 *
 *     for (const { name, needs, run } of REPLICATED_LOG_CONFORMANCE) it(name, () => run(open))
 *
 * `open` returns a new log. A log may write its own records, for example at the start of an epoch. So the tests count
 * offsets from the end of the new log.
 */
import { assert } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { assertEqual, fail, openSettled, readRecordNumbers } from './conformance-checks.ts'
import {
  checkTermEnds,
  checkTermEndsForListeners,
  checkTermEndsForShard,
  checkTermEndsWhileLoading,
} from './conformance-terms.ts'
import type { LogUnderTest } from './log-under-test.ts'
import { AppendError } from './replicated-log.ts'

export interface LogConformanceCase {
  readonly name: string
  /** The fault injection hook that the test requires, if any. */
  readonly needs: 'crash' | 'failNextWrite' | null
  readonly run: <R>(open: () => Promise<LogUnderTest<R>>) => Promise<void>
}

export const REPLICATED_LOG_CONFORMANCE: readonly LogConformanceCase[] = [
  { name: 'append returns the new end offset and commits later', needs: null, run: checkAppendThenCommit },
  {
    name: 'listeners are notified of commits in order, never inside append, until they unsubscribe',
    needs: null,
    run: checkListeners,
  },
  { name: 'a listener may append', needs: null, run: checkAppendFromListener },
  { name: 'one append is one batch, with its offsets and its time', needs: null, run: checkBatches },
  { name: 'reading stops at what was committed at the call', needs: null, run: readCommitted },
  { name: 'reading begins at the offset asked for', needs: null, run: readFrom },
  { name: 'reading may be given up halfway', needs: null, run: checkAbandonedRead },
  { name: 'appends of one turn are committed together or in order', needs: null, run: checkManyAppends },
  { name: 'a large append comes back whole', needs: null, run: checkLargeAppend },
  { name: 'what was committed is there when the log is opened again', needs: null, run: checkReopen },
  {
    name: 'the end of the term is reported once, and the log rejects further appends',
    needs: null,
    run: checkTermEnds,
  },
  { name: 'a state machine whose term has ended serves no requests', needs: null, run: checkTermEndsForShard },
  {
    name: 'a listener for the end of the term gets no response from that term',
    needs: null,
    run: checkTermEndsForListeners,
  },
  { name: 'a state machine whose term ends while it loads never serves', needs: null, run: checkTermEndsWhileLoading },
  {
    name: 'a write that fails is reported once, and its records are gone',
    needs: 'failNextWrite',
    run: checkFailedWrite,
  },
  { name: 'a crash preserves committed records, followed only by whole appends', needs: 'crash', run: checkCrash },
  { name: 'crashes one after another lose nothing', needs: 'crash', run: checkRepeatedCrashes },
]

async function checkAppendThenCommit<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log, clock } = fixture
  const base = log.endOffset
  assertEqual(log.committedOffset, base, 'a log at rest is committed to its end')
  assertEqual(log.append([fixture.record(0), fixture.record(1)], clock.now()), base + 2, 'the new end')
  assertEqual(log.endOffset, base + 2, 'the end')
  assertEqual(log.committedOffset, base, 'nothing is committed inside append')
  await fixture.settle()
  assertEqual(log.committedOffset, base + 2, 'committed after a while')
  assertEqual(log.endOffset, base + 2, 'commits move no end')
}

async function checkListeners<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log, clock } = fixture
  const notifications: number[] = []
  let appending = false
  const unsubscribe = log.subscribe({
    committed: (offset) => {
      assert(!appending, 'a listener was called inside append')
      assertEqual(log.committedOffset, offset, 'the offset that a listener hears of')
      notifications.push(offset)
    },
    failed: fail,
    ended: fail,
  })
  for (let n = 0; n < 5; n++) {
    appending = true
    log.append([fixture.record(n)], clock.now())
    appending = false
    if (n % 2 === 0) await fixture.settle()
  }
  await fixture.settle()
  assertEqual(notifications.at(-1), log.endOffset, 'the last offset told')
  assert(
    notifications.every((offset, i) => i === 0 || offset >= notifications[i - 1]!),
    'the committed offset went back',
  )
  unsubscribe()
  const count = notifications.length
  log.append([fixture.record(9)], clock.now())
  await fixture.settle()
  assertEqual(notifications.length, count, 'calls after unsubscribing')
}

async function checkAppendFromListener<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log, clock } = fixture
  const base = log.endOffset
  let more = 3
  log.subscribe({
    committed: (offset) => {
      if (offset < log.endOffset || more === 0) return
      log.append([fixture.record(10 + more--)], clock.now())
    },
    failed: fail,
    ended: fail,
  })
  log.append([fixture.record(0)], clock.now())
  await fixture.settle()
  assertEqual(log.committedOffset, base + 4, 'end of what the listener appended')
  assertEqual(await readRecordNumbers(fixture, base), [[0], [13], [12], [11]], 'records')
}

async function checkBatches<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log } = fixture
  const base = log.endOffset
  log.append([fixture.record(1), fixture.record(2), fixture.record(3)], 1_700_000_000_001)
  log.append([fixture.record(4)], 1_700_000_000_002)
  await fixture.settle()
  const found: unknown[] = []
  for await (const batch of log.read(base)) {
    const { baseOffset, endOffset, timestamp, marker, isTransactional, records } = batch
    found.push([baseOffset, endOffset, timestamp, marker, isTransactional, records.map(({ offset }) => offset)])
  }
  assertEqual(
    found,
    [
      [base, base + 3, 1_700_000_000_001, null, false, [base, base + 1, base + 2]],
      [base + 3, base + 4, 1_700_000_000_002, null, false, [base + 3]],
    ],
    'batches',
  )
}

async function readCommitted<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log, clock } = fixture
  const base = log.endOffset
  log.append([fixture.record(0)], clock.now())
  await fixture.settle()
  const batchesFound = log.read(base)
  log.append([fixture.record(1)], clock.now())
  const found: (number | null)[] = []
  const reading = (async () => {
    for await (const batch of batchesFound) {
      pushAll(
        found,
        batch.records.map(({ record }) => fixture.numberOf(record)),
      )
    }
  })()
  await fixture.settle()
  await reading
  // The iterator may read the committed offset at its first call. This is also before the second commit.
  assertEqual(found, [0], 'records read while another one was being committed')
}

async function readFrom<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log, clock } = fixture
  const base = log.endOffset
  for (let n = 0; n < 10; n++) log.append([fixture.record(2 * n), fixture.record(2 * n + 1)], clock.now())
  await fixture.settle()
  for (let from = base; from <= base + 20; from += 2) {
    const expected = Array.from({ length: (base + 20 - from) / 2 }, (_, i) => from - base + 2 * i)
    assertEqual(
      await readRecordNumbers(fixture, from),
      expected.map((n) => [n, n + 1]),
      `records from ${from}`,
    )
  }
  assertEqual(await readRecordNumbers(fixture, log.endOffset), [], 'records behind the end')
}

async function checkAbandonedRead<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log, clock } = fixture
  const base = log.endOffset
  for (let n = 0; n < 5; n++) log.append([fixture.record(n)], clock.now())
  await fixture.settle()
  let read = 0
  for await (const _batch of log.read(base)) {
    if (++read === 2) break
  }
  assertEqual(read, 2, 'batches before giving up')
  assertEqual(await readRecordNumbers(fixture, base), [[0], [1], [2], [3], [4]], 'records')
}

async function checkManyAppends<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log, clock } = fixture
  const base = log.endOffset
  for (let n = 0; n < 300; n++) log.append([fixture.record(n)], clock.now())
  await fixture.settle()
  assertEqual(log.committedOffset, base + 300, 'committed')
  assertEqual(
    await readRecordNumbers(fixture, base),
    Array.from({ length: 300 }, (_, n) => [n]),
    'records',
  )
}

async function checkLargeAppend<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const base = fixture.log.endOffset
  const expectedNumbers = Array.from({ length: 5000 }, (_, n) => n)
  fixture.log.append(
    expectedNumbers.map((n) => fixture.record(n)),
    fixture.clock.now(),
  )
  await fixture.settle()
  assertEqual(await readRecordNumbers(fixture, base), [expectedNumbers], 'records')
}

async function checkReopen<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  let fixture = await openSettled(open)
  const base = fixture.log.endOffset
  for (let round = 0; round < 3; round++) {
    fixture.log.append([fixture.record(2 * round), fixture.record(2 * round + 1)], fixture.clock.now())
    await fixture.settle()
    const end = fixture.log.endOffset
    fixture = await fixture.reopen()
    await fixture.settle()
    assert(fixture.log.endOffset >= end, 'the end went back')
    assertEqual(fixture.log.committedOffset, fixture.log.endOffset, 'committed after opening again')
    const expectedNumbers = Array.from({ length: round + 1 }, (_, i) => [2 * i, 2 * i + 1])
    assertEqual(await readRecordNumbers(fixture, base), expectedNumbers, 'records')
  }
}

async function checkFailedWrite<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const { log, clock, failNextWrite } = fixture
  assert(failNextWrite !== null, 'the log must be able to fail')
  const base = log.endOffset
  log.append([fixture.record(0)], clock.now())
  await fixture.settle()
  const notifications: [string, number, AppendError][] = []
  log.subscribe({
    committed: (offset) => assert(offset <= base + 1, 'lost records must not be reported as committed'),
    failed: (fromOffset, error) => {
      assertEqual(log.endOffset, fromOffset, 'the end when the loss is reported')
      notifications.push(['failed', fromOffset, error])
    },
    ended: (error) => notifications.push(['ended', base + 1, error]),
  })
  failNextWrite()
  log.append([fixture.record(1)], clock.now())
  log.append([fixture.record(2), fixture.record(3)], clock.now())
  await fixture.settle()
  // A log that can continue reports its new end. Otherwise it ends its term.
  assertEqual(notifications.length, 1, 'reports of the failed write')
  const [, fromOffset, error] = notifications[0]!
  assertEqual(fromOffset, base + 1, 'the first lost offset')
  assert(error instanceof AppendError && error.errorCode !== 0, 'the error of a lost write must have a code')
  assertEqual(log.committedOffset, base + 1, 'committed')
  // After an error of the disk, reads may fail. A full disk still has the earlier records.
  const found = await readRecordNumbers(fixture, base).catch(() => null)
  if (found !== null) assertEqual(found, [[0]], 'records')
}

async function checkCrash<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  const fixture = await openSettled(open)
  const base = fixture.log.endOffset
  for (let n = 0; n < 4; n++) {
    fixture.log.append([fixture.record(2 * n), fixture.record(2 * n + 1)], fixture.clock.now())
  }
  await fixture.settle()
  for (let n = 4; n < 8; n++) {
    fixture.log.append([fixture.record(2 * n), fixture.record(2 * n + 1)], fixture.clock.now())
  }
  assert(fixture.crash !== null, 'the log must be able to crash')
  const after = await fixture.crash()
  await after.settle()
  const found = await readRecordNumbers(after, base)
  assert(found.length >= 4, 'what was committed is gone')
  assertEqual(
    found,
    Array.from({ length: found.length }, (_, n) => [2 * n, 2 * n + 1]),
    'records after the crash',
  )
}

async function checkRepeatedCrashes<R>(open: () => Promise<LogUnderTest<R>>): Promise<void> {
  let fixture = await openSettled(open)
  const base = fixture.log.endOffset
  let next = 0
  let committedCount = 0
  for (let round = 0; round < 8; round++) {
    const { log, clock } = fixture
    log.subscribe({ committed: () => {}, failed: fail, ended: () => {} })
    for (let n = 0; n < 3; n++) log.append([fixture.record(next++)], clock.now())
    if (round % 3 !== 2) {
      await fixture.settle()
      committedCount = next
    }
    assert(fixture.crash !== null, 'the log must be able to crash')
    fixture = await fixture.crash()
    await fixture.settle()
    const found = (await readRecordNumbers(fixture, base)).flat()
    assert(found.length >= committedCount, 'what was committed is gone')
    assertEqual(
      found,
      Array.from({ length: found.length }, (_, n) => n),
      `records after crash ${round}`,
    )
    next = found.length
    committedCount = next
  }
}
