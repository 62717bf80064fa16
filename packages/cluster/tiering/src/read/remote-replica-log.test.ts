import { MetricRegistry, silentLogger } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { SegmentState } from '../metadata/remote-segments.ts'
import { tieredPartition, uploadAll } from '../tiered-partition.test-support.ts'
import { AdmissionControl } from './admission-control.ts'
import { DownloadCache } from './download-cache.ts'
import { RemoteReplicaLog } from './remote-replica-log.ts'

/** The value of every quota and queue size, which these tests never reach. */
const LIMIT = 100_000

/** All three segments are uploaded and past their local retention. */
async function setUp() {
  const fixture = await tieredPartition({ localRetentionMs: 1 })
  await uploadAll(fixture)
  const { clock, log, partition, segments, settings } = fixture
  const broker = {
    clock,
    metrics: new MetricRegistry(),
    config: { number: () => LIMIT },
    metadata: { configs: { brokerValue: () => String(LIMIT) } },
    fetchPurgatory: { wake: () => {} },
    shares: { wake: () => {} },
  }
  const topic = { segments, isLoaded: (): boolean => true }
  const remote = new RemoteReplicaLog(
    { ...fixture, broker, topic, logger: silentLogger },
    new DownloadCache(broker, settings.cacheBytes),
    new AdmissionControl(clock, settings.cacheBytes),
    partition,
  )
  log.remote = remote
  const read = (offset: number) => clock.drive(remote.read(offset, 1024))
  return { clock, log, topic, remote, read, segments: segments.of(partition) }
}

it('keeps local segments until the remote log metadata is loaded', async () => {
  const { clock, log, topic } = await setUp()
  topic.isLoaded = () => false
  await clock.drive(log.deleteOldSegments())
  expect(log.localStartOffset).toBe(0)

  topic.isLoaded = () => true
  await clock.drive(log.deleteOldSegments())
  expect(log.localStartOffset).toBe(3)
})

it('serves neither records nor follower start offsets from partially loaded metadata', async () => {
  const { clock, log, topic, remote, read } = await setUp()
  await clock.drive(log.deleteOldSegments())
  expect(remote.startsFrom(0)).toHaveLength(3)

  topic.isLoaded = () => false
  expect(remote.startsFrom(0)).toEqual([])
  await expect(read(0)).rejects.toMatchObject({ errorCode: ErrorCode.REPLICA_NOT_AVAILABLE })
})

it.each([0, 1, 2])('fails a read instead of skipping missing remote segment %i', async (missing) => {
  const { clock, log, segments, read } = await setUp()
  await clock.drive(log.deleteOldSegments())
  segments.update(segments.all[missing]!.id, SegmentState.DELETE_FINISHED, null)

  await expect(read(missing)).rejects.toMatchObject({ errorCode: ErrorCode.KAFKA_STORAGE_ERROR })
  for (const offset of [0, 1, 2].filter((other) => other !== missing)) {
    expect(await read(offset)).toMatchObject({ baseOffset: offset, nextOffset: offset + 1 })
  }
})
