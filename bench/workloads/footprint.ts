/** The memory and file descriptors that idle partitions and connections add to a new broker. */
import { setTimeout as sleep } from 'node:timers/promises'
import { withConnections } from '../connections.ts'
import { descriptors, memoryMegabytes } from '../usage.ts'
import type { Cluster } from './cluster.ts'
import type { Footprint, Provenance } from './results.ts'

export const FOOTPRINTS = ['cost-partition', 'cost-connection'] as const
const COUNT = 4000
const SETTLE_MS = 1000

export async function measureFootprint(
  cluster: Cluster,
  name: (typeof FOOTPRINTS)[number],
): Promise<Omit<Footprint, keyof Provenance>> {
  const { pid, address } = cluster.nodes[0]!
  const usage = async () => {
    await sleep(SETTLE_MS)
    return { kilobytes: memoryMegabytes(pid) * 1024, descriptors: descriptors(pid) }
  }
  const before = await usage()
  const after =
    name === 'cost-connection'
      ? await withConnections({ bootstrap: address }, COUNT, usage)
      : await createPartitions(cluster).then(usage)
  return {
    count: COUNT,
    kilobytes: (after.kilobytes - before.kilobytes) / COUNT,
    descriptors: (after.descriptors - before.descriptors) / COUNT,
  }
}

/** Each partition gets a record, because an empty log does not allocate everything. */
async function createPartitions(cluster: Cluster): Promise<void> {
  await using kafka = cluster.client()
  await kafka.admin().topics.create({ name: 'idle', partitions: COUNT })
  await kafka.admin().offsets.list('idle', 'end')
  await kafka.producer().sendBatch(
    'idle',
    Array.from({ length: COUNT }, (_, partition) => ({ partition, value: 'first' })),
  )
}
