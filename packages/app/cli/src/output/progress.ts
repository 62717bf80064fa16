/**
 * Shows the progress of long work on standard error. A terminal shows a bar. Log files get a new line every ten
 * seconds.
 */
import { formatDuration } from './print.ts'

const BAR_WIDTH = 24
const TERMINAL_REFRESH_MS = 100
const LOG_INTERVAL_MS = 10_000
const UNITS = ['', 'k', 'M', 'G']

export class Progress {
  /** Completed units of work, out of `total`. */
  done = 0
  readonly #label: string
  #total: number
  #outlook: string | undefined
  readonly #startedAt = Date.now()
  readonly #isTerminal = process.stderr.isTTY
  readonly #timer: NodeJS.Timeout

  /** `total` may be infinite. */
  constructor(label: string, total: number) {
    this.#label = label
    this.#total = total
    this.#timer = setInterval(() => this.#render(), this.#isTerminal ? TERMINAL_REFRESH_MS : LOG_INTERVAL_MS)
  }

  /** For work that grows while it runs. `outlook` replaces the time that the average rate would suggest. */
  revise(total: number, outlook?: string): void {
    this.#total = total
    this.#outlook = outlook
  }

  /** Prints a line above the bar. */
  note(text: string): void {
    process.stderr.write(`${this.#isTerminal ? '\r\u001b[K' : ''}${text}\n`)
  }

  /** Removes the bar. */
  end(): void {
    clearInterval(this.#timer)
    if (this.#isTerminal) process.stderr.write('\r\u001b[K')
  }

  #render(): void {
    const text = progressText(this.#label, this.done, this.#total, Date.now() - this.#startedAt, this.#outlook)
    process.stderr.write(this.#isTerminal ? `\r\u001b[K${text}` : `${text}\n`)
  }
}

export function progressText(label: string, done: number, total: number, elapsedMs: number, outlook?: string): string {
  const rate = elapsedMs === 0 ? 0 : (done * 1000) / elapsedMs
  if (!Number.isFinite(total)) return `${label}  ${formatCompact(done)}  ${formatCompact(rate)}/s`
  const fraction = total === 0 ? 1 : Math.min(done / total, 1)
  const filledWidth = Math.round(fraction * BAR_WIDTH)
  const left = outlook ?? (rate === 0 ? '' : `${formatDuration(((total - done) * 1000) / rate)} left`)
  const bar = `${'█'.repeat(filledWidth)}${'░'.repeat(BAR_WIDTH - filledWidth)}`
  return `${label}  ${bar}  ${Math.floor(fraction * 100)}%  ${formatCompact(done)} of ${formatCompact(total)}  ${formatCompact(rate)}/s  ${left}`.trimEnd()
}

/** Formats 1234567 as `1.23M`. */
export function formatCompact(value: number): string {
  let unit = 0
  let left = value
  while (left >= 1000 && unit < UNITS.length - 1) {
    left /= 1000
    unit++
  }
  return `${unit === 0 ? Math.round(left) : left.toPrecision(3)}${UNITS[unit]!}`
}
