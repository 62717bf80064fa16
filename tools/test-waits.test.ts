import { setTimeout } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'

test("waits outlast Vitest's default timeout of one second", async () => {
  let isReady = false
  await Promise.all([
    setTimeout(1200).then(() => (isReady = true)),
    expect.poll(() => isReady).toBe(true),
    vi.waitFor(() => expect(isReady).toBe(true)),
    vi.waitUntil(() => isReady, { interval: 10 }),
  ])
})
