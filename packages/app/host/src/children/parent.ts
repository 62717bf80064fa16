/** The child's side of a `SupervisedProcess`. */

import { Worker } from 'node:worker_threads'
import { ignoreOutputErrors } from '../process/output.ts'
import { openChannel, type Remote } from './channel.ts'
import { HEARTBEAT_MS } from './messages.ts'

/** A separate thread detects the parent's exit even if the event loop is blocked. */
const ORPHAN_WATCHDOG_SCRIPT = `setInterval(() => {
  if (process.ppid !== require('node:worker_threads').workerData) process.kill(process.pid, 'SIGKILL')
}, 500)`

/** Serves `local`, sends heartbeats, and ends this process with its parent. */
export function connectToParent<Functions extends object>(parentId: number, local: object): Remote<Functions> {
  const parent = openChannel<Functions>(process, local)
  const { heartbeat } = parent as unknown as Remote<{ heartbeat(): void }>
  setInterval(() => void heartbeat().catch(() => {}), HEARTBEAT_MS)
  process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
  new Worker(ORPHAN_WATCHDOG_SCRIPT, { eval: true, workerData: parentId }).unref()
  // A terminal or systemd sends its signal to all processes. The parent then stops them in the right order. Without a
  // listener, SIGUSR1 opens the debugger.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1']) process.on(signal, () => {})
  ignoreOutputErrors()
  return parent
}
