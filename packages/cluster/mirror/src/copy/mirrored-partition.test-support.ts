import { silentLogger, ZERO_UUID } from '@ottla/base'
import { BROKER, lead, openLog, type TestDisk } from '@ottla/broker/test-support'
import type { LogConfig, PartitionLog } from '@ottla/log'
import type { MirrorTopicState } from '@ottla/protocol'
import { vi } from 'vitest'
import { MirroredPartition } from './mirrored-partition.ts'

/** An empty mirror partition. Its follower never fetches, so the test sets the high watermark. */
export async function mirroredPartition(
  disk: TestDisk,
  topicState: Partial<MirrorTopicState>,
  config: Partial<LogConfig> = {},
  before?: ReturnType<MirroredPartition['report']>,
): Promise<MirroredPartition> {
  const log = await openLog(disk, config)
  const { partition } = lead(log, { replicas: [BROKER, 2], isr: [BROKER, 2] })
  vi.spyOn(partition, 'isReadOnly', 'get').mockReturnValue(true)
  const broker = {
    id: BROKER,
    clock: disk.clock,
    runBetweenImages: (work: () => Promise<void>) => void work(),
    replicas: { truncateAsLeader: (_: unknown, truncate: (log: PartitionLog) => Promise<void>) => truncate(log) },
  }
  const defaults = { mirror: 'east', linkId: '1', from: 'east:9092', sourceClusterId: 'east', sourceTopicId: ZERO_UUID }
  return new MirroredPartition(
    { broker, logger: silentLogger },
    partition,
    { ...defaults, ...topicState },
    'mirroring',
    before,
  )
}
