/** Reassigns replicas like an operator. The last reassignment continues during the following faults. */
import { sleep } from '@ottla/base'
import type { SimRandom } from '@ottla/io-sim'
import type { MetadataImage } from '@ottla/metadata'
import { CANARY_TOPIC } from './canary.ts'
import { ClientProcess } from './client/client-process.ts'
import type { World } from './world.ts'

/** Reassigns a random partition up to three times, sometimes cancelling. Every target has at least two replicas. */
export async function reassign(world: World, image: MetadataImage, random: SimRandom, life: number): Promise<void> {
  const { name: topic, partitions } = random.pick(
    [...image.topics.topicsById.values()].filter(({ name }) => name !== CANARY_TOPIC),
  )
  const partition = random.below(partitions.size)
  const operator = new ClientProcess(world, 'mover', life)
  const admin = operator.kafka.admin()
  for (let moves = 1 + random.below(3); moves > 0; moves--) {
    const left = [...image.cluster.brokers.keys()]
    const count = 2 + random.below(left.length - 1)
    const replicas = Array.from({ length: count }, () => left.splice(random.below(left.length), 1)[0]!)
    // The topic may be deleted meanwhile, and there may be no move to cancel.
    await admin.replicas.reassign({ topic, partition, replicas: random.chance(0.2) ? null : replicas }).catch(() => {})
    if (moves > 1) await sleep(world.clock, random.float() * random.pick([20, 2_000]))
  }
  operator.kill()
}
