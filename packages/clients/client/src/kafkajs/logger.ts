import type { Clock, Logger as EngineLogger, LogLevel } from '@ottla/base'
import { logSafely } from '../logger.ts'
import { logLevel } from './constants.ts'
import { readEnvironmentVariable } from './environment.ts'
import type { LogEntry, Logger, logCreator } from './types/client.ts'

/**
 * Creates the logger of a `Kafka` and its namespaces. Entries have the same fields as in KafkaJS, also
 * `logger: 'kafkajs'`.
 */
export function createLogger(clock: Clock, level: logLevel, creator: logCreator): Logger {
  let rootLevel = logLevelFromEnvironment() ?? level
  const write = creator(rootLevel)
  const withNamespace = (namespace: string | undefined, namespaceLevel: logLevel | undefined): Logger => {
    const logAt = (label: 'ERROR' | 'WARN' | 'INFO' | 'DEBUG') => {
      const entryLevel = logLevel[label]
      return (message: string, extra: object = {}): void => {
        if (entryLevel > (namespaceLevel ?? rootLevel)) return
        const timestamp = new Date(clock.now()).toISOString()
        const log = { timestamp, logger: 'kafkajs', message, ...extra }
        logSafely(() => write({ namespace, level: entryLevel, label, log } as LogEntry), message)
      }
    }
    return {
      error: logAt('ERROR'),
      warn: logAt('WARN'),
      info: logAt('INFO'),
      debug: logAt('DEBUG'),
      namespace: (name, nameLevel) => withNamespace(name, logLevelFromEnvironment() ?? nameLevel),
      setLogLevel: (changed) => {
        rootLevel = changed
      },
    }
  }
  return withNamespace(undefined, undefined)
}

function logLevelFromEnvironment(): logLevel | undefined {
  const name = (readEnvironmentVariable('KAFKAJS_LOG_LEVEL') ?? '').toUpperCase()
  return (logLevel as Readonly<Record<string, logLevel>>)[name]
}

/** Creates a logger for the engine, which writes to the same log. */
export function engineLogger(logger: Logger): EngineLogger {
  return {
    // The application's logger decides which levels it writes.
    enabled: () => true,
    log: (level: LogLevel, message, fields) => logger[level](message, fields),
    child: (name) => engineLogger(logger.namespace(name)),
  }
}

/** Adds fields to all entries of a logger and of its namespaces. */
export function withFields(logger: Logger, fields: object): Logger {
  const logAt = (level: LogLevel) => (message: string, extra?: object) =>
    logger[level](message, { ...fields, ...extra })
  const namespace: Logger['namespace'] = (name, level) => withFields(logger.namespace(name, level), fields)
  return {
    ...logger,
    error: logAt('error'),
    warn: logAt('warn'),
    info: logAt('info'),
    debug: logAt('debug'),
    namespace,
  }
}
