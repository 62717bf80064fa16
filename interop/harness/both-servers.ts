// Runs the same tests against Apache Kafka first, and then against Ottla.
import { afterAll, beforeAll, describe, test } from 'vitest'
import { version } from './options.ts'
import { freshKafka } from './targets/kafka.ts'
import { freshStart } from './targets/ottla.ts'
import type { Target } from './targets/target.ts'

/** All tests of a server share one node, which has `settings`. */
export function testBothServers(
  checks: Readonly<Record<string, (target: Target) => Promise<void>>>,
  settings: Readonly<Record<string, string>> = {},
): void {
  // With the short session of other tests, a busy machine would fence the broker.
  const all = { 'broker.session.timeout.ms': '60000', ...settings }
  describe.each(['Apache Kafka', 'Ottla'])('%s', (server) => {
    let target: Target | undefined
    beforeAll(async () => {
      target = await (server === 'Ottla' ? freshStart(all) : freshKafka(version, all))
    })
    afterAll(() => target?.kill())
    for (const [name, check] of Object.entries(checks)) test(name, () => check(target!))
  })
}
