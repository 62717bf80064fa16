import type { TestContext } from 'vitest'
import { version } from './options.ts'

/** Returns a test that is skipped if `server` is a version of Apache Kafka before `oldest`. */
export function since(
  oldest: number,
  check: () => Promise<unknown>,
  server: string = version,
): (context: TestContext) => Promise<void> {
  return async ({ skip }) => {
    skip(Number.parseFloat(server) < oldest, `Apache Kafka has this feature since ${oldest}`)
    await check()
  }
}
