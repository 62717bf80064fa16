import { type Clock, type Logger, LogLevels } from '@ottla/base'
import { ConfigError } from '../errors.ts'

/** Logger names are user input, so they are bounded. */
const MAX_LOGGERS = 1000
const MAX_NAME_LENGTH = 200

/** A worker's log levels, and when they were last changed. */
export class Loggers {
  readonly #levels: LogLevels | undefined
  readonly #clock: Clock
  readonly #changedAt = new Map<string, number>()

  constructor({ levels }: Logger, clock: Clock) {
    this.#levels = levels
    this.#clock = clock
  }

  get names(): string[] {
    return this.#levels?.names() ?? []
  }

  /** `changedAt` is in epoch milliseconds. */
  get(name: string): { readonly level: string; readonly changedAt: number | null } | undefined {
    if (this.#levels?.has(name) !== true) return undefined
    return { level: this.#levels.levelOf(name), changedAt: this.#changedAt.get(name) ?? null }
  }

  /** Sets the level of a logger and of those below it, and returns their names. Throws a ConfigError. */
  set(name: string, level: string): string[] {
    const levels = this.#levels
    if (levels === undefined) throw new ConfigError("This worker's log level cannot be changed")
    if (!LogLevels.isLevel(level)) throw new ConfigError('Unknown log level')
    if (!levels.has(name)) {
      if (name.length > MAX_NAME_LENGTH || this.names.length >= MAX_LOGGERS) {
        throw new ConfigError(
          `A worker supports at most ${MAX_LOGGERS} loggers, with names of up to ${MAX_NAME_LENGTH} characters`,
        )
      }
      levels.add(name)
    }
    const changed = this.names.filter(
      (candidate) => name === 'root' || candidate === name || candidate.startsWith(`${name}.`),
    )
    for (const loggerName of changed) {
      levels.set(loggerName, level)
      this.#changedAt.set(loggerName, this.#clock.now())
    }
    return changed
  }
}
