// Starts harness/java/WordCount, a Kafka Streams application.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { classes, jars } from '../harness/cache.ts'
import { type Child, startChild, stopChild } from '../harness/process.ts'
import { JVM } from '../harness/targets/kafka.ts'

export const INPUT = 'lines'
export const OUTPUT = 'counts'
/** The application id, which is also the group. */
export const APPLICATION = 'word-count'

export interface WordCount {
  readonly program: Child
  /** Closes the application, and deletes its local state. */
  stop(): Promise<void>
}

/** Each of the `settings` is `key=value`. */
export function startWordCount(bootstrap: string, protocol: string, settings: readonly string[] = []): WordCount {
  const state = mkdtempSync(join(tmpdir(), 'interop-streams-'))
  const path = `${classes('streams-4.4.0')}:${jars('streams-4.4.0')}`
  const args = [bootstrap, INPUT, OUTPUT, state, protocol, ...settings]
  const program = startChild('java', [...JVM, '-cp', path, 'WordCount', ...args])
  return {
    program,
    stop: async () => {
      program.process.stdin.end()
      await stopChild(program)
      rmSync(state, { recursive: true, force: true })
    },
  }
}
