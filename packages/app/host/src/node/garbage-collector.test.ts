import { execFile, execFileSync } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

const TUNING = `
  import { tuneGarbageCollector } from '${new URL('./garbage-collector.ts', import.meta.url).href}'
  tuneGarbageCollector()
`

/** Like a broker's tails: buffers that outlive the young generation, and a few small objects. */
const PROGRAM = `${TUNING}
  globalThis.state = Array.from({ length: 500_000 }, (_, id) => ({ id }))
  gc()
  for (let turn = 0; turn < 4000; turn++) {
    state[turn] = Buffer.allocUnsafeSlow(64 * 1024)
    // V8 allocates symbols directly in the old generation.
    globalThis.garbage = Array.from({ length: 200 }, () => Symbol())
    await new Promise(setImmediate)
  }
`

it('marks the heap incrementally while buffers accumulate', () => {
  // A broker's old generation grows slowly, so V8 leaves it little room.
  const flags = ['--heap-growing-percent=50', '--expose-gc', '--trace-gc']
  const trace = execFileSync(process.execPath, [...flags, '--input-type=module', '--eval', PROGRAM], {
    encoding: 'utf8',
  })
  const fullCollections = trace
    .slice(trace.indexOf('testing'))
    .split('\n')
    .filter((line) => line.includes('Mark-Compact'))
  expect(fullCollections).not.toEqual([])
  expect(fullCollections.filter((line) => !line.includes('since start of marking'))).toEqual([])
})

/** Blocks the event loop for part of each 200 ms, and ends after the first collection of V8's memory reducer. */
const reducerProgram = (blockedMs: number): string => `${TUNING}
  import { constants } from 'node:perf_hooks'
  globalThis.state = Array.from({ length: 100_000 }, (_, id) => ({ id }))
  const timer = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${blockedMs}), 200)
  const observer = new PerformanceObserver((list) => {
    if (list.getEntries().some(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR)) clearInterval(timer)
  })
  setTimeout(() => observer.observe({ entryTypes: ['gc'] }), 3000)
`

it.concurrent.for([
  { state: 'idle', blockedMs: 0, shrinks: true },
  { state: 'busy', blockedMs: 100, shrinks: false },
])('lets V8 shrink the heap only while idle: $state', { timeout: 60_000 }, async (row, { expect }) => {
  const program = ['--input-type=module', '--eval', reducerProgram(row.blockedMs)]
  // With the first flag, the reducer runs after its initial delay of 8 s, whatever the allocation rate.
  const flags = ['--optimize-for-size', '--trace-gc', '--trace-memory-reducer']
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, ...program], { timeout: 50_000 })
  expect(stdout).toContain('Memory reducer: started GC')
  expect(stdout.includes('Mark-Compact (reduce)')).toBe(row.shrinks)
})
