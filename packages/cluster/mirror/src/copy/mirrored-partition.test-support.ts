import { silentLogger, ZERO_UUID } from '@ottla/base'
import { BROKER, lead, openLog, type TestDisk } from '@ottla/broker/test-support'
import type { MirrorMark } from '@ottla/protocol'
import { MirroredPartition } from './mirrored-partition.ts'

/** An empty mirror partition. Its follower never fetches, so the test sets the high watermark. */
export async function mirroredPartition(disk: TestDisk, mark: Partial<MirrorMark>): Promise<MirroredPartition> {
  const { partition } = lead(await openLog(disk), { replicas: [BROKER, 2], isr: [BROKER, 2] })
  const truncate = (): never => {
    throw new Error('unexpected truncation')
  }
  const broker = { id: BROKER, clock: disk.clock, betweenImages: truncate, replicas: { truncateAsLeader: truncate } }
  const defaults = { mirror: 'east', linkId: '1', from: 'east:9092', sourceClusterId: 'east', sourceTopicId: ZERO_UUID }
  return new MirroredPartition({ broker, logger: silentLogger }, partition, { ...defaults, ...mark }, 'mirroring')
}
