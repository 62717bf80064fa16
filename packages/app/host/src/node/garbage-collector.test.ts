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

/** Blocks the event loop for part of each 200 ms. The full collection makes V8's memory reducer read its delay. */
const reducerProgram = (blockedMs: number): string => `${TUNING}
  globalThis.state = Array.from({ length: 100_000 }, (_, id) => ({ id }))
  setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${blockedMs}), 200).unref()
  setTimeout(() => {
    gc()
    setTimeout(() => {}, 12_000)
  }, 4500)
`

it.concurrent.for([
  { state: 'idle', blockedMs: 0, shrinks: true },
  { state: 'busy', blockedMs: 100, shrinks: false },
])('postpones the shrinking of the heap only under load: $state', { timeout: 60_000 }, async (row, { expect }) => {
  const program = ['--input-type=module', '--eval', reducerProgram(row.blockedMs)]
  // With the first flag, the reducer runs after its delay, whatever the allocation rate.
  const flags = ['--optimize-for-size', '--gc-memory-reducer-start-delay-ms=10000', '--trace-memory-reducer']
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...flags, '--expose-gc', ...program])
  expect(stderr).toBe('')
  expect(stdout).toContain('Memory reducer: ')
  expect(stdout.includes('Memory reducer: started GC')).toBe(row.shrinks)
})
