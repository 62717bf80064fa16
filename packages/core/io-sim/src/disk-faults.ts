/** Fault injection rules for a simulated disk, matched in insertion order. */

export type DiskOperation =
  | 'open'
  | 'list'
  | 'stat'
  | 'makeDir'
  | 'rename'
  | 'remove'
  | 'removeDir'
  | 'syncDir'
  | 'space'
  | 'lock'
  | 'read'
  | 'write'
  | 'truncate'
  | 'sync'

export interface DiskFault {
  readonly operation: DiskOperation | readonly DiskOperation[]
  /** A path, or a pattern for paths. Omitted: any path. For a rename, the old or the new name must match. */
  readonly path?: string | RegExp
  /** The errno of the failure. Omitted: the operation succeeds, but late. */
  readonly code?: string
  /** The delay of the operation in milliseconds. With Infinity it hangs until the process is killed. */
  readonly delayMs?: number
  /** The operation does not complete before this promise. See `hang`. */
  readonly until?: Promise<void>
  /** How many matching operations succeed before the fault begins. */
  readonly skip?: number
  /** How many operations the fault hits after that. Default: 1. */
  readonly times?: number
  /** How many bytes a failing write still leaves in the file. Default: a random number. */
  readonly keepBytes?: number
}

export class DiskFaults {
  readonly #rules = new Set<Rule>()

  /** Returns a function that removes the fault. */
  add(fault: DiskFault): () => void {
    const operations = typeof fault.operation === 'string' ? [fault.operation] : fault.operation
    const rule = { fault, operations, skip: fault.skip ?? 0, times: fault.times ?? 1 }
    this.#rules.add(rule)
    return () => {
      this.#rules.delete(rule)
    }
  }

  /** Writes and flushes hang, as on a frozen file system. Returns a function that lets all of them complete. */
  hang(path: RegExp = /./): () => void {
    const { promise: until, resolve } = Promise.withResolvers<void>()
    const operation = ['write', 'truncate', 'sync', 'syncDir', 'rename', 'remove', 'makeDir'] as const
    const remove = this.add({ operation, path, until, times: Infinity })
    return () => {
      remove()
      resolve()
    }
  }

  clear(): void {
    this.#rules.clear()
  }

  /** Returns the fault for this operation, if there is one, and counts it as used. */
  take(operation: DiskOperation, path: string, otherPath: string | null): DiskFault | null {
    for (const rule of this.#rules) {
      if (!rule.operations.includes(operation)) continue
      if (!matches(rule.fault, path) && (otherPath === null || !matches(rule.fault, otherPath))) continue
      if (rule.skip > 0) {
        rule.skip--
        continue
      }
      rule.times--
      if (rule.times <= 0) this.#rules.delete(rule)
      return rule.fault
    }
    return null
  }
}

interface Rule {
  readonly fault: DiskFault
  readonly operations: readonly DiskOperation[]
  skip: number
  times: number
}

function matches(fault: DiskFault, path: string): boolean {
  if (fault.path === undefined) return true
  return typeof fault.path === 'string' ? fault.path === path : fault.path.test(path)
}
