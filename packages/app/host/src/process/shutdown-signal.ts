/** Waits for the reasons to stop a command: a signal, or the end of the parent process. */
import { isatty } from 'node:tty'

/**
 * After Ctrl-C, both the terminal and the parent process send a signal. Signals within this time in ms count as one.
 */
const SAME_SIGNAL_MS = 500
/** How often to check in ms whether the parent process still runs. */
const PARENT_POLL_MS = 250

export class ShutdownSignal {
  /** Resolves when the node should stop, to the reason as text. */
  readonly wanted: Promise<string>
  #wish: (why: string) => void = () => {}
  #parentPoll: NodeJS.Timeout | null = null
  readonly #stopListening: () => void

  /** The first signal asks for a clean stop. A second one ends the process at once. */
  constructor() {
    this.wanted = new Promise((resolve) => {
      this.#wish = resolve
    })
    let askedAt = Number.POSITIVE_INFINITY
    const onSignal = (signal: string): void => {
      if (performance.now() - askedAt > SAME_SIGNAL_MS) process.exit(1)
      askedAt = Math.min(askedAt, performance.now())
      this.#wish(signal)
    }
    process.on('SIGINT', onSignal)
    process.on('SIGTERM', onSignal)
    this.#watchParent()
    // npx may die of the SIGHUP that this process ignores. Then the broker must go on without it.
    const onHangUp = hasTerminal() ? onSignal : () => this.close()
    process.on('SIGHUP', onHangUp)
    this.#stopListening = () => {
      // The second signal of the same Ctrl-C may still come, and must not kill the process while it ends.
      if (askedAt !== Number.POSITIVE_INFINITY) return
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
    const isGone = parentWatch()
    if (isGone === null) return
    let missing = 0
    this.#parentPoll = setInterval(() => {
      missing = isGone() ? missing + 1 : 0
      // Check twice, because a SIGHUP that ended the parent may still be on its way to this process.
      if (missing === 2) this.#wish('the parent process is gone')
    }, PARENT_POLL_MS)
    this.#parentPoll.unref()
  }
}

/**
 * SIGHUP means that the terminal was closed, so a process without a terminal ignores it. `nohup ottla start &` needs
 * this: `nohup` tells the system to ignore SIGHUP, but Node takes that back when it starts, and a program cannot see
 * that it happened.
 */
function hasTerminal(): boolean {
  return [0, 1, 2].some((fd) => isatty(fd))
}

/**
 * Returns a function that is true after the process in `OTTLA_STOP_WITH_PARENT=<pid>` has ended. null if the variable
 * is not set.
 */
function parentWatch(): (() => boolean) | null {
  const text = process.env['OTTLA_STOP_WITH_PARENT']
  if (text === undefined || !/^\d+$/.test(text)) return null
  const parent = Number(text)
  // When the parent ends, the system gives this process a new one. This check is safer than looking for the old pid,
  // because the system may give that pid to another program.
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
