import { expect, test } from 'vitest'
import { CallLimit } from './call-limits.ts'
import { OrderedCalls } from './ordered-calls.ts'

const origin = { topic: 'orders', partition: 0, offset: 5 }

function setUp(limit?: CallLimit) {
  const results: string[] = []
  const errors: unknown[] = []
  let open = 0
  const owner = {
    began: () => open++,
    ended: () => open--,
    failed: (_subject: unknown, error: unknown) => {
      throw error
    },
    stop: (error: unknown) => void errors.push(error),
    hasEnded: () => false,
    now: () => 0,
  }
  const calls = new OrderedCalls(owner, limit)
  const started = new Map<string, PromiseWithResolvers<string>>()
  return {
    calls,
    results,
    errors,
    started,
    isIdle: () => open === 0,
    now: (key: string, result: string) =>
      calls.call(
        { key, origin },
        () => result,
        (value) => results.push(value),
      ),
    later: (key: string | null, name: string) =>
      calls.call(
        { key, origin },
        () => {
          started.set(name, Promise.withResolvers())
          return started.get(name)!.promise
        },
        (value) => results.push(value),
      ),
  }
}

const settled = () => new Promise((resolve) => setImmediate(resolve))

test('calls for different keys run concurrently, and the results keep their order', async () => {
  const { results, started, later, now, isIdle } = setUp()
  now('a', 'first')
  later('a', 'a1')
  later('b', 'b1')
  now('c', 'c1')
  expect([...started.keys()]).toEqual(['a1', 'b1'])
  started.get('b1')!.resolve('b1')
  await settled()
  expect(results).toEqual(['first'])
  started.get('a1')!.resolve('a1')
  await settled()
  expect(results).toEqual(['first', 'a1', 'b1', 'c1'])
  expect(isIdle()).toBe(true)
})

test('calls for one key run sequentially', async () => {
  const { results, started, later } = setUp()
  later('a', 'a1')
  later('a', 'a2')
  expect([...started.keys()]).toEqual(['a1'])
  started.get('a1')!.resolve('a1')
  await settled()
  expect([...started.keys()]).toEqual(['a1', 'a2'])
  started.get('a2')!.resolve('a2')
  await settled()
  expect(results).toEqual(['a1', 'a2'])
})

test('after a failure no later result is used', async () => {
  const { results, errors, started, later } = setUp()
  later('a', 'a1')
  later('b', 'b1')
  started.get('b1')!.resolve('b1')
  started.get('a1')!.reject(new Error('no response'))
  await settled()
  expect(results).toEqual([])
  expect(errors).toEqual([new Error('no response')])
})

test('calls without a key run concurrently, within a limit that tasks share', async () => {
  const limit = new CallLimit(2)
  const [one, other] = [setUp(limit), setUp(limit)]
  for (const name of ['1', '2', '3']) one.later(null, name)
  other.now('a', 'a1')
  expect([[...one.started.keys()], other.results]).toEqual([['1', '2'], []])
  one.started.get('2')!.resolve('2')
  await settled()
  expect([[...one.started.keys()], other.results]).toEqual([['1', '2', '3'], []])
  one.started.get('1')!.resolve('1')
  await settled()
  expect([one.results, other.results]).toEqual([['1', '2'], ['a1']])
})

test('queues only about a second of calls behind a key', () => {
  const limit = new CallLimit(10)
  const { calls, later } = setUp(limit)
  later('a', 'a1')
  later('a', 'a2')
  expect(calls.isBacklogged).toBe(true)
  limit.durationMs = 600
  expect(calls.isBacklogged).toBe(false)
  later('a', 'a3')
  expect(calls.isBacklogged).toBe(true)
})
