import type { Timer } from '@ottla/base'
import { NodeClock } from '@ottla/io-node'

const CHECK_MS = { fake: 1, real: 20 }

interface Fake {
  readonly clock?: { runMicrotasks(): void }
}

/**
 * Vitest can fake `process.nextTick` and `queueMicrotask`, on which Node's own sockets and `fetch` depend. So their
 * callbacks run in real time, until the result is cancelled. Jest fakes only the copies in its sandbox.
 */
export function runFakeTicks(): Timer {
  const clock = new NodeClock({ unref: true })
  const run = (): void => {
    const fake = (Reflect.get(process, 'nextTick') as Fake).clock ?? (queueMicrotask as Fake).clock
    clock.schedule(fake === undefined ? CHECK_MS.real : CHECK_MS.fake, run)
    fake?.runMicrotasks()
  }
  if ('__vitest_worker__' in globalThis) run()
  return { cancel: () => clock.stop() }
}
