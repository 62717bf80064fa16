// Runs the checks of one program one after the other. Arguments of the program: [PART OF A NAME] [--server VERSION].
import { parseArgs } from 'node:util'
import type { KafkaVersion } from './targets/kafka.ts'

type Check = () => Promise<unknown>

/** A check throws an error if it fails. It is null if this version of Apache Kafka does not have the feature. */
export type Checks = Readonly<Record<string, Check | null>>

const { values, positionals } = parseArgs({ options: { server: { type: 'string' } }, allowPositionals: true })

/** The server that the command line asks for. */
export const askedServer: string | undefined = values.server

/** The version of Apache Kafka, for programs that use only one. */
export const version: KafkaVersion = (askedServer ?? '4.4.0') as KafkaVersion

/** Returns the check, or null if the server is older than `oldest`. */
export function since(oldest: number, check: Check, server: string = version): Check | null {
  return Number.parseFloat(server) < oldest ? null : check
}

/** Runs the checks whose name contains the text from the command line, and then `end`. The last line is `N passed, N failed`. */
export async function runChecks(checks: Checks, end: () => Promise<unknown>): Promise<void> {
  let passed = 0
  let failed = 0
  try {
    for (const [name, check] of Object.entries(checks)) {
      if (!name.includes(positionals[0] ?? '')) continue
      if (check === null) {
        console.log(`-      ${name}: this version does not have the feature`)
        continue
      }
      const start = Date.now()
      try {
        await check()
        passed++
        console.log(`pass   ${name} (${Date.now() - start} ms)`)
      } catch (error) {
        failed++
        console.log(`FAIL   ${name}: ${error instanceof Error ? error.message : String(error)}`)
      }
    }
  } finally {
    await end()
  }
  console.log(`${passed} passed, ${failed} failed`)
  process.exitCode = failed === 0 && passed > 0 ? 0 : 1
}
