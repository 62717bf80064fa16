import { abridged, type Logger, type LogLevel } from '@ottla/base'

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error']

/**
 * Writes log lines to stderr, by default from the level `warn` on. It quotes all values, so that no value can look like
 * a separate line.
 */
export function stderrLogger(least: LogLevel = 'warn', name = 'kafka'): Logger {
  const enabled = (level: LogLevel): boolean => LEVELS.indexOf(level) >= LEVELS.indexOf(least)
  return {
    enabled,
    log(level, message, fields = {}) {
      if (!enabled(level)) return
      const shown = Object.entries(fields).map(([key, value]) => ` ${key}=${JSON.stringify(abridged(value))}`)
      process.stderr.write(`${new Date().toISOString()} ${level} ${name}: ${message}${shown.join('')}\n`)
    },
    child: (child) => stderrLogger(least, `${name}.${child}`),
  }
}
