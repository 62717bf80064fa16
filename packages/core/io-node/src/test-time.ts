/** Lets in-process clients share the clock of a test cluster. */
import type { Address } from '@ottla/base'

/** The wall clock of one cluster. */
export interface TestTime {
  /** The offset from real time. */
  offsetMs: number
  readonly alarms: Set<Alarm>
}

/** A timer with a wall-clock deadline. */
export interface Alarm {
  readonly timeMs: number
  /** Call after each change of `offsetMs`. */
  clockMoved(): void
}

/** A global, because the application may have another copy of this package than its test. */
const TEST_TIMES_KEY = Symbol.for('ottla.test-times')
const shared = globalThis as { [TEST_TIMES_KEY]?: Map<number, TestTime> }

/** Clients of this loopback port follow `time`, until the returned function is called. */
export function publishTime(port: number, time: TestTime): () => void {
  const times = (shared[TEST_TIMES_KEY] ??= new Map<number, TestTime>())
  times.set(port, time)
  return () => {
    if (times.get(port) === time) times.delete(port)
  }
}

export function publishedTime({ host, port }: Address): TestTime | undefined {
  return ['127.0.0.1', 'localhost', '::1'].includes(host) ? shared[TEST_TIMES_KEY]?.get(port) : undefined
}
