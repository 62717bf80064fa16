import type { LogLevel } from './logger.ts'

/** Kafka's level names, from most to least verbose. */
const RANKS: Readonly<Record<string, number>> = { TRACE: 0, DEBUG: 1, INFO: 2, WARN: 3, ERROR: 4, FATAL: 5 }
const ROOT = 'root'

/** The runtime-adjustable logger levels of a process. Levels are inherited: `broker.groups` defaults to `broker`. */
export class LogLevels {
  readonly #names = new Set<string>()
  readonly #levels = new Map<string, string>()

  constructor(root: LogLevel) {
    this.#levels.set(ROOT, root.toUpperCase())
  }

  /** Registers a logger, so that its level can be set. */
  add(name: string): void {
    this.#names.add(name)
  }

  has(name: string): boolean {
    return name === ROOT || this.#names.has(name)
  }

  isEnabled(name: string, level: LogLevel): boolean {
    return RANKS[level.toUpperCase()]! >= RANKS[this.levelOf(name)]!
  }

  levelOf(name: string): string {
    for (let at = name; at !== ''; at = at.slice(0, Math.max(0, at.lastIndexOf('.')))) {
      const level = this.#levels.get(at)
      if (level !== undefined) return level
    }
    return this.#levels.get(ROOT)!
  }

  /** The names of all loggers, sorted. */
  names(): string[] {
    return [ROOT, ...this.#names].sort()
  }

  /** null restores the inherited level. */
  set(name: string, level: string | null): void {
    if (level === null) this.#levels.delete(name)
    else this.#levels.set(name, level)
  }

  static isLevel(text: string): boolean {
    return Object.hasOwn(RANKS, text)
  }
}
