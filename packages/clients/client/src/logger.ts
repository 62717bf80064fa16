import { type Logger, type LogLevel, option } from '@ottla/base'
import { stderrLogger } from '@ottla/io-node'
import { notify } from './callbacks.ts'

/**
 * A logger with one method per level, such as pino, winston or `console`. pino is called as `warn(fields, message)`,
 * and any other logger as `warn(message, fields)`. A logger without `isLevelEnabled` gets no debug messages.
 */
export type LevelLogger = Readonly<Record<LogLevel, (...args: never[]) => unknown>>

type Fields = Readonly<Record<string, unknown>>

interface CallableLogger extends Readonly<Record<LogLevel, (first: unknown, second: unknown) => unknown>> {
  isLevelEnabled?(level: LogLevel): boolean
}

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error']
/** pino's public marker, which its child loggers and Fastify's inherit. */
const PINO_SERIALIZERS = Symbol.for('pino.serializers')

export function isLevelLogger(value: unknown): boolean {
  return LEVELS.every((level) => typeof (value as Partial<LevelLogger> | null)?.[level] === 'function')
}

/** Returns a logger that never throws, because the client logs in the middle of state changes. */
export function createSafeLogger(given: Logger | LevelLogger | LogLevel | undefined): Logger {
  if (given === undefined || typeof given === 'string') return stderrLogger(given)
  return guardLogger(option.logger.accepts(given) ? (given as Logger) : adaptLogger(given as CallableLogger, 'kafka'))
}

/** If the application's logger fails, the line goes to stderr. */
export function logSafely(write: () => unknown, message: string): void {
  notify(write, (error) => stderrLogger().log('error', 'the logger failed', { reason: error.message, message }))
}

function adaptLogger(target: CallableLogger, name: string): Logger {
  const enabled = (level: LogLevel): boolean => target.isLevelEnabled?.(level) ?? level !== 'debug'
  const write = (level: LogLevel, message: string, fields: Fields): unknown =>
    PINO_SERIALIZERS in target ? target[level](fields, message) : target[level](message, fields)
  return {
    enabled,
    log: (level, message, fields) => enabled(level) && write(level, message, { logger: name, ...fields }),
    child: (child) => adaptLogger(target, `${name}.${child}`),
  }
}

function guardLogger(logger: Logger): Logger {
  return {
    ...(logger.levels && { levels: logger.levels }),
    enabled: (level) => orElse(() => logger.enabled(level), true),
    log: (...line) => logSafely(() => logger.log(...line), line[1]),
    child: (name) => guardLogger(orElse(() => logger.child(name) ?? logger, logger)),
  }
}

function orElse<T>(compute: () => T, fallback: T): T {
  try {
    return compute()
  } catch {
    return fallback
  }
}
