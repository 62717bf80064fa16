/** The parts of the process that KafkaJS uses: environment variables, and the console for its log. */
import { logLevel } from './constants.ts'
import type { LogEntry } from './types/client.ts'

export function readEnvironmentVariable(
  name: 'KAFKAJS_LOG_LEVEL' | 'KAFKAJS_NO_PARTITIONER_WARNING' | 'NODE_ENV',
): string | undefined {
  return process.env[name]
}

/** Writes a line of JSON for each entry, with the console function for its level. */
export function consoleLogCreator(): (entry: LogEntry) => void {
  return ({ namespace, level, label, log }) => {
    const message = namespace ? `[${namespace}] ${log.message}` : log.message
    const line = JSON.stringify({ level: label, ...log, message })
    if (level === logLevel.ERROR) console.error(line)
    else if (level === logLevel.WARN) console.warn(line)
    else if (level === logLevel.INFO) console.info(line)
    else console.log(line)
  }
}
