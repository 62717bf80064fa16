import type { Logger, Timer } from '@ottla/base'

const INTERVAL_MS = 1000
/** Long enough to cost a controller its leadership with the default timeouts. */
const MIN_LOGGED_PAUSE_MS = 2000

/**
 * Logs when the event loop has not run for seconds, which explains the timeouts and elections that follow. The CPU time
 * tells a busy process from a suspended one. It uses a real timer that does not keep the process alive.
 */
export function startPauseMonitor(logger: Logger): Timer {
  let lastTickMs = performance.now()
  let lastUsage = process.cpuUsage()
  const interval = setInterval(() => {
    const pauseMs = Math.round(performance.now() - lastTickMs - INTERVAL_MS)
    const { user, system } = process.cpuUsage(lastUsage)
    lastTickMs = performance.now()
    lastUsage = process.cpuUsage()
    if (pauseMs < MIN_LOGGED_PAUSE_MS) return
    const cpuMs = Math.round((user + system) / 1000)
    const likelyCause =
      cpuMs > pauseMs / 2
        ? 'a long computation or garbage collection'
        : 'the process was suspended, swapped or starved of CPU'
    logger.log('warn', 'the node was unresponsive', { pauseMs, cpuMs, likelyCause })
  }, INTERVAL_MS).unref()
  return { cancel: () => clearInterval(interval) }
}
