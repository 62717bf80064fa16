import type { Clock, Logger } from '@ottla/base'

const PER_MINUTE = 60

/** Rate-limits warnings, so that reconnecting devices cannot flood the log. Reports the suppressed count. */
export class Warnings {
  readonly #clock: Clock
  #minuteEndsAt = -Infinity
  #left = 0
  #leftOut = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  log(logger: Logger, message: string, fields: Readonly<Record<string, unknown>>): void {
    const now = this.#clock.monotonic()
    if (now >= this.#minuteEndsAt) [this.#minuteEndsAt, this.#left] = [now + 60_000, PER_MINUTE]
    if (this.#left-- <= 0) return void this.#leftOut++
    logger.log('warn', message, this.#leftOut === 0 ? fields : { ...fields, warningsLeftOut: this.#leftOut })
    this.#leftOut = 0
  }
}
