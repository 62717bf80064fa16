/**
 * Nodes and commands keep their signal listeners until the process exits. Test files share a process, so the listeners
 * would accumulate until Node prints a leak warning into the output of an unrelated test.
 */
import { afterAll } from 'vitest'

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  const inherited = process.listeners(signal)
  afterAll(() => {
    for (const listener of process.listeners(signal)) {
      if (!inherited.includes(listener)) process.off(signal, listener)
    }
  })
}
