import { expect, test } from 'vitest'
import type { Origin } from '../record.ts'
import { OrderedCalls } from './ordered-calls.ts'

const origin = { topic: 'orders', partition: 0, offset: 5 }

function setUp() {
  const results: string[] = []
  const errors: unknown[] = []
  let open = 0
  const owner = {
    began: () => open++,
    ended: () => open--,
    failed: (_origin: Origin, error: unknown) => errors.push(error) === 0,
  }
  const calls = new OrderedCalls(owner)
  const started = new Map<string, PromiseWithResolvers<string>>()
  return {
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
    later: (key: string, name: string) =>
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
