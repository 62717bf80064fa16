import type { ProgressObserver } from './work.ts'

/** Collects the ways in which a run or a restore deviates from its source. Each message is reported once. */
export class Report {
  readonly warnings: Set<string> = new Set()
  /** What is known to be missing, or could not be checked. Any entry makes the result incomplete. */
  readonly problems: Set<string> = new Set()
  /** The warnings about changes that the backup cannot place before or after the restore point. */
  readonly uncertainties: Set<string> = new Set()
  readonly #observer: ProgressObserver

  constructor(observer: ProgressObserver) {
    this.#observer = observer
  }

  readonly warn = (text: string): void => {
    if (!this.warnings.has(text)) this.#observer.onWarning?.(text)
    this.warnings.add(text)
  }

  readonly warnInexact = (text: string): void => {
    this.uncertainties.add(text)
    this.warn(text)
  }
}
