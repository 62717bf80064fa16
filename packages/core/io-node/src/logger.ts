import { abridged, type Logger, type LogLevel, LogLevels } from '@ottla/base'
import { escapeControls } from '@ottla/base/escape'

/**
 * Writes log lines to stderr, by default from the level `warn` on. It quotes all values, so that no value can look like
 * a separate line.
 */
export function stderrLogger(minLevel: LogLevel = 'warn', name = 'kafka'): Logger {
  return createLogger(name, new LogLevels(minLevel))
}

function createLogger(name: string, levels: LogLevels): Logger {
  const enabled = (level: LogLevel): boolean => levels.isEnabled(name, level)
  return {
    levels,
    enabled,
    log(level, message, fields = {}) {
      if (!enabled(level)) return
      const shown = Object.entries(fields).map(([key, value]) => ` ${key}=${JSON.stringify(abridged(value))}`)
      process.stderr.write(
        `${new Date().toISOString()} ${level} ${name}: ${escapeControls(message + shown.join(''))}\n`,
      )
    },
    child: (child) => createLogger(`${name}.${child}`, levels),
  }
}
