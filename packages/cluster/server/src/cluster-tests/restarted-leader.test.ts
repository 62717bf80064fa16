import { PartitionLog } from '@ottla/log'
import { expect, it, vi } from 'vitest'
import { Scene } from './clients/scene.test-support.ts'

const TOPIC = '__consumer_offsets'

// Followers may hold records that the crash has removed from the leader. Another record with the same offset and epoch
// would make the logs diverge in a way that no fetch can detect.
it('a broker that restarts within its session appends nothing in its previous leader epoch', async () => {
  const scene = await Scene.start(3, { 'offsets.topic.replication.factor': '3', 'broker.session.timeout.ms': '20000' })
  const { cluster, clock } = scene
  await scene.create('orders')
  void scene
    .client()
    .consumer({ groupId: 'g', topics: ['orders'] })
    .run(() => {})
  await clock.runFor(8000)
  scene.cutOff('app')
  const leader = cluster.leaderOf(TOPIC)
  cluster.kill(leader)
  using append = vi.spyOn(PartitionLog.prototype, 'append')
  const coordinatorEpochs = () =>
    append.mock.calls.flatMap(([, { origin, leaderEpoch }], index) =>
      origin === 'coordinator' && (append.mock.contexts[index] as PartitionLog).topic === TOPIC ? leaderEpoch : [],
    )
  // The member's session expires while the broker waits for its registration.
  await clock.drive(cluster.start(leader))
  await clock.runFor(10_000)
  expect(coordinatorEpochs()).toEqual([1])
})
