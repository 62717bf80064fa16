import type { Clock, Logger } from '@ottla/base'

const MAX_WARNINGS_PER_MINUTE = 60

/** Rate-limits warnings, so that reconnecting devices cannot flood the log. Reports the suppressed count. */
export class ThrottledWarnings {
  readonly #clock: Clock
  #minuteEndsAt = -Infinity
  #remaining = 0
  #suppressed = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  log(logger: Logger, message: string, fields: Readonly<Record<string, unknown>>): void {
    const now = this.#clock.monotonic()
    if (now >= this.#minuteEndsAt) [this.#minuteEndsAt, this.#remaining] = [now + 60_000, MAX_WARNINGS_PER_MINUTE]
    if (this.#remaining-- <= 0) return void this.#suppressed++
    logger.log('warn', message, this.#suppressed === 0 ? fields : { ...fields, warningsLeftOut: this.#suppressed })
    this.#suppressed = 0
  }
}
