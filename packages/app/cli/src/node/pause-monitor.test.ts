import { silentLogger } from '@ottla/base'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startPauseMonitor } from './pause-monitor.ts'

it('logs a pause once, and tells that the process was not busy', () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  const log = vi.fn()
  const monitor = startPauseMonitor({ ...silentLogger, log })
  onTestFinished(() => {
    monitor.cancel()
    now.mockRestore()
    vi.useRealTimers()
  })
  for (const tickMs of [1000, 2500, 63_500, 64_500]) {
    now.mockReturnValue(tickMs)
    vi.advanceTimersToNextTimer()
  }
  const fields = { pauseMs: 60_000, likelyCause: expect.stringContaining('suspended') as string }
  expect(log).toHaveBeenCalledExactlyOnceWith('warn', 'the node was unresponsive', expect.objectContaining(fields))
})
