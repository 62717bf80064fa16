/**
 * The timers and clocks of Node, even while a test runner has replaced them. Network traffic takes real time, so a
 * client or broker on fake timers would hang.
 */
import timers from 'node:timers'

export { performance } from 'node:perf_hooks'

/** Vitest and Jest use @sinonjs/fake-timers. Each of its fakes has the `clock`, which keeps the original. */
function originalTimer<T>(perhapsFake: T, name: string): T {
  const real = (perhapsFake as { readonly clock?: Readonly<Record<string, T>> }).clock?.[`_${name}`]
  return real === undefined ? perhapsFake : originalTimer(real, name)
}

export const setTimeout: typeof timers.setTimeout = originalTimer(timers.setTimeout, 'setTimeout')
export const clearTimeout: typeof timers.clearTimeout = originalTimer(timers.clearTimeout, 'clearTimeout')
export const setImmediate: typeof timers.setImmediate = originalTimer(timers.setImmediate, 'setImmediate')
export const dateNow: () => number = originalTimer(Date, 'Date').now
