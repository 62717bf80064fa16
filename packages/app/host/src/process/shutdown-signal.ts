/** Triggers shutdown on a signal, or when the parent process exits. */
import { isatty } from 'node:tty'

/** After Ctrl-C, both the terminal and the parent send a signal. Signals within this window count as one. */
const DUPLICATE_SIGNAL_WINDOW_MS = 500
const PARENT_POLL_MS = 250

export class ShutdownSignal {
  /** Resolves to the reason when shutdown is requested. */
  readonly requested: Promise<string>
  #requestShutdown: (why: string) => void = () => {}
  #parentPoll: NodeJS.Timeout | null = null
  readonly #stopListening: () => void

  /** The first signal requests a graceful shutdown. A second one exits immediately. */
  constructor() {
    this.requested = new Promise((resolve) => {
      this.#requestShutdown = resolve
    })
    let requestedAt = Number.POSITIVE_INFINITY
    const onSignal = (signal: string): void => {
      if (performance.now() - requestedAt > DUPLICATE_SIGNAL_WINDOW_MS) process.exit(1)
      requestedAt = Math.min(requestedAt, performance.now())
      this.#requestShutdown(signal)
    }
    process.on('SIGINT', onSignal)
    process.on('SIGTERM', onSignal)
    this.#watchParent()
    // npx may be killed by the SIGHUP that this process ignores. The broker must then outlive it.
    const onHangUp = hasTerminal() ? onSignal : () => this.close()
    process.on('SIGHUP', onHangUp)
    this.#stopListening = () => {
      // A duplicate signal from the same Ctrl-C may still arrive, and must not kill the process during shutdown.
      if (requestedAt !== Number.POSITIVE_INFINITY) return
      process.removeListener('SIGINT', onSignal)
      process.removeListener('SIGTERM', onSignal)
      process.removeListener('SIGHUP', onHangUp)
    }
  }

  /** For commands that can end without a signal. */
  [Symbol.dispose](): void {
    this.close()
    this.#stopListening()
  }

  close(): void {
    if (this.#parentPoll !== null) clearInterval(this.#parentPoll)
  }

  #watchParent(): void {
    const hasParentExited = createParentExitCheck()
    if (hasParentExited === null) return
    let failedChecks = 0
    this.#parentPoll = setInterval(() => {
      failedChecks = hasParentExited() ? failedChecks + 1 : 0
      // Check twice, because a SIGHUP that ended the parent may still be on its way to this process.
      if (failedChecks === 2) this.#requestShutdown('the parent process has exited')
    }, PARENT_POLL_MS)
    this.#parentPoll.unref()
  }
}

/**
 * SIGHUP means that the terminal was closed, so a process without a terminal ignores it. `nohup ottla start &` relies
 * on this, because Node resets the signal disposition that `nohup` sets, and that cannot be detected.
 */
function hasTerminal(): boolean {
  return [0, 1, 2].some((fd) => isatty(fd))
}

/** Returns a test for whether the process in `OTTLA_STOP_WITH_PARENT=<pid>` has exited. null if it is unset. */
function createParentExitCheck(): (() => boolean) | null {
  const text = process.env['OTTLA_STOP_WITH_PARENT']
  if (text === undefined || !/^\d+$/.test(text)) return null
  const parent = Number(text)
  // An orphan is reparented. Checking for that is safer than probing the old pid, which may be reused.
  if (process.ppid === parent) return () => process.ppid !== parent
  return () => {
    try {
      process.kill(parent, 0)
      return false
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'ESRCH'
    }
  }
}
