/**
 * The HTTP logins that wait for their check. Without a limit, one client could keep the processor busy with guesses.
 */

/** A wrong password has a delay. The next login from this address waits for it. */
const MAX_PER_ADDRESS = 5
const MAX_ADDRESSES = 100

interface Line {
  length: number
  last: Promise<unknown>
}

export class LoginQueue {
  readonly #lines = new Map<string, Line>()

  /** Runs `check` after those of the same address. Returns null if too many wait already. */
  add<T>(address: string, check: () => Promise<T>): Promise<T> | null {
    const line = this.#lines.get(address) ?? { length: 0, last: Promise.resolve() }
    if (line.length >= MAX_PER_ADDRESS || (line.length === 0 && this.#lines.size >= MAX_ADDRESSES)) return null
    this.#lines.set(address, line)
    line.length++
    const checked = line.last.then(check).finally(() => {
      if (--line.length === 0) this.#lines.delete(address)
    })
    // The caller gets the error. The next login must run nevertheless.
    line.last = checked.catch(() => {})
    return checked
  }
}
