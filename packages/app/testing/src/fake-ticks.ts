import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Timer } from '@ottla/base'
import { NodeClock } from '@ottla/io-node'

const CHECK_INTERVAL_MS = 10
/** Restore before each HTTP request, or the server would hang on a fake timer. */
const HTTP_REQUEST_CHANNEL = 'http.server.request.start'

/** A @sinonjs/fake-timers stub delegates to its clock, which also holds the original function. */
interface Fake {
  readonly clock?: Record<string, unknown> & { runMicrotasks(): void }
}

/**
 * Vitest can fake `process.nextTick` and `queueMicrotask`, on which Node's own sockets and `fetch` depend. So these
 * fakes are made to call the originals, until the result is cancelled. Jest fakes only the copies in its sandbox.
 */
export function keepTicksReal(): Timer {
  const clock = new NodeClock({ unref: true })
  const check = (): void => {
    clock.schedule(CHECK_INTERVAL_MS, check)
    restoreRealTicks()
  }
  // A distinct listener per call, so that each cluster unsubscribes only its own.
  const onRequest = (): void => restoreRealTicks()
  if ('__vitest_worker__' in globalThis) {
    subscribe(HTTP_REQUEST_CHANNEL, onRequest)
    check()
  }
  return {
    cancel: () => {
      clock.stop()
      unsubscribe(HTTP_REQUEST_CHANNEL, onRequest)
    },
  }
}

function restoreRealTicks(): void {
  for (const [owner, name] of [
    [globalThis, 'queueMicrotask'],
    [process, 'nextTick'],
  ] as const) {
    const { clock } = Reflect.get(owner, name) as Fake
    const original = clock?.[`_${name}`] as ((...args: unknown[]) => void) | undefined
    if (clock === undefined || original === undefined || repaired.has(clock[name] as object)) continue
    const real = original.bind(owner)
    repaired.add(real)
    clock[name] = real
    clock.runMicrotasks()
  }
}

const repaired = new WeakSet<object>()
