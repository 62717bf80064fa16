// The scenario of `npm run bench:large`. This test checks its outcome, and none of its durations.
import { expect, test } from 'vitest'
import { runScenario } from '../../bench/large-cluster/scenario.ts'
import { programOfCheckout } from '../../bench/servers.ts'
import { rootDir } from '../harness/cache.ts'
import { sized } from '../harness/options.ts'

test('a monitored cluster expires offsets, deletes topics and restarts a broker without a failed write', async () => {
  const ottla = await programOfCheckout(rootDir)
  const { problems } = await runScenario({ server: ottla, ottla, partitions: sized(1000, 10_000), idleMs: 0 })
  expect(problems).toEqual([])
}, 900_000)
