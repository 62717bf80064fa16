import { expect, it } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'
import { createReplicationContext } from './context.ts'

it('only an unfenced broker with its registered epoch may join an ISR (KIP-841, KIP-903)', async () => {
  const cluster = await TestCluster.start(2)
  const { config, clock, metadata } = cluster.broker(1)
  const context = createReplicationContext(config, clock, metadata)
  const { brokerEpoch } = cluster.broker(2)
  expect([brokerEpoch, -1, brokerEpoch - 1].map((epoch) => context.isEligible(2, epoch))).toEqual([true, true, false])
  expect(context.isEligible(3, -1)).toBe(false)
  cluster.kill(2)
  await cluster.until('broker 2 is fenced', () => metadata.newest.cluster.broker(2)!.fenced)
  expect(context.isEligible(2, brokerEpoch)).toBe(false)
})
