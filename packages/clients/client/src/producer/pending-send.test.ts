import { expect, it } from 'vitest'
import { PendingSend } from './pending-send.ts'

it('reports the timeout of one batch only for its own records, even if they are stored later', async () => {
  const send = new PendingSend(2, 0, 0, undefined, false, true)
  const timeout = new Error('timed out')
  const result = { topic: 'orders', partition: 1, offset: 7, appendTimeMs: null, logStartOffset: null }
  send.abandon(0, timeout)
  send.stored(0, { ...result, partition: 0 })
  send.stored(1, result)
  expect(await send.promise).toEqual([timeout, result])
})
