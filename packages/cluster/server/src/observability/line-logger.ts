/** Writes one line for each event. Values are escaped and abridged, so no client can forge a line or make it huge. */

import { abridged, abridgedString, type Clock, type Logger, type LogLevel, LogLevels } from '@ottla/base'
import { escapeControls } from '@ottla/base/escape'

/** The character limit for the message and for each field value. */
const MAX_VALUE_LENGTH = 8000

/** `level` is the default level of all loggers. */
export function lineLogger(clock: Clock, level: LogLevel, write: (line: string) => void): Logger {
  return createLogger('', new LogLevels(level), clock, write)
}

function createLogger(name: string, levels: LogLevels, clock: Clock, write: (line: string) => void): Logger {
  return {
    levels,
    enabled: (eventLevel) => levels.isEnabled(name, eventLevel),
    log(eventLevel, message, fields) {
      if (!levels.isEnabled(name, eventLevel)) return
      const at = new Date(clock.now()).toISOString()
      const text = fields === undefined ? '' : fieldText(fields)
      write(
        `${at} ${eventLevel.toUpperCase().padEnd(5)} ${name === '' ? '' : `[${name}] `}${escapeControls(abridgedString(message, MAX_VALUE_LENGTH))}${text}\n`,
      )
    },
    child: (child) => {
      const fullName = name === '' ? child : `${name}.${child}`
      levels.add(fullName)
      return createLogger(fullName, levels, clock, write)
    },
  }
}

function fieldText(fields: Readonly<Record<string, unknown>>): string {
  let text = ''
  for (const [key, value] of Object.entries(fields)) text += ` ${key}=${valueText(value)}`
  return text
}

function valueText(value: unknown): string {
  if (typeof value === 'number' || typeof value === 'boolean' || value === null) return String(value)
  if (value instanceof Error) return quote(abridgedString(value.stack ?? value.message, MAX_VALUE_LENGTH))
  if (typeof value === 'string') {
    return value.length <= MAX_VALUE_LENGTH && /^[\w.:/@-]+$/.test(value)
      ? value
      : quote(abridgedString(value, MAX_VALUE_LENGTH))
  }
  if (typeof value === 'bigint') return String(value)
  return quote(JSON.stringify(abridged(value)) ?? 'undefined')
}

function quote(text: string): string {
  return escapeControls(JSON.stringify(text))
}
