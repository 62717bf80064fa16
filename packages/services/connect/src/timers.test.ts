import { expect, it } from 'vitest'
import { cappedTimeout, pause } from './timers.ts'

it('does not fire at once for the largest long', async () => {
  const controller = new AbortController()
  const timeout = AbortSignal.timeout(cappedTimeout(Number.MAX_SAFE_INTEGER))
  const long = pause(Number.MAX_SAFE_INTEGER, controller.signal).then(() => 'long')
  expect(await Promise.race([long, pause(20).then(() => 'short')])).toBe('short')
  expect(timeout.aborted).toBe(false)
  controller.abort()
  expect(await long).toBe('long')
})
