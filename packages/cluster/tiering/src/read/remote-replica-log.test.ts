import { MetricRegistry, silentLogger } from '@ottla/base'
import { batch, EPOCH } from '@ottla/broker/test-support'
import type { PartitionLog } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { SegmentState } from '../metadata/remote-segments.ts'
import { tieredPartition, uploadAll } from '../tiered-partition.test-support.ts'
import { AdmissionControl } from './admission-control.ts'
import { DownloadCache } from './download-cache.ts'
import { RemoteReplicaLog } from './remote-replica-log.ts'

/** The value of every quota and queue size, which these tests never reach. */
const LIMIT = 100_000

/** All three segments are uploaded and past their local retention. */
async function setUp(append: (log: PartitionLog) => void = () => {}) {
  const fixture = await tieredPartition({ localRetentionMs: 1 })
  append(fixture.log)
  await fixture.clock.runFor(1000)
  await uploadAll(fixture)
  const { clock, log, partition, segments, settings } = fixture
  const broker = {
    id: 1,
    clock,
    metrics: new MetricRegistry(),
    config: { number: () => LIMIT },
    metadata: { configs: { brokerValue: () => String(LIMIT) } },
    fetchPurgatory: { wake: () => {} },
    shares: { wake: () => {} },
  }
  const topic = { segments, isLoaded: (): boolean => true, catchUp: async (): Promise<void> => {} }
  const remote = new RemoteReplicaLog(
    { ...fixture, broker, topic, logger: silentLogger },
    new DownloadCache(broker, settings.cacheBytes),
    new AdmissionControl(clock, settings.cacheBytes),
    partition,
  )
  log.remote = remote
  const read = (offset: number) => clock.drive(remote.read(offset, 1024))
  /** Reads like a consumer's fetch, which is repeated until the downloads have finished. */
  const fetch = async (offset: number, readCommitted = true) => {
    const limits = { limitOffset: offset + 1, maxBytes: 1024, minOneBatch: true }
    const request = { ...limits, offset, readCommitted, client: 'c', isOnlyPartition: false }
    for (let downloads = 0; downloads < 20; downloads++) {
      const found = remote.tryRead(request)
      if (found !== null) return found
      await clock.runFor(100)
    }
    throw new Error(`the fetch at offset ${offset} did not finish`)
  }
  return { bucket: fixture.bucket, clock, log, topic, remote, read, fetch, segments: segments.of(partition) }
}

async function applyLocalRetention(log: PartitionLog): Promise<void> {
  const { verifier } = log.remote as RemoteReplicaLog
  await log.deleteOldSegments()
  while (verifier.hasPending) await verifier.verifyNext(async () => false)
}

it('keeps local segments until the remote log metadata is loaded', async () => {
  const { clock, log, topic } = await setUp()
  topic.isLoaded = () => false
  await clock.drive(applyLocalRetention(log))
  expect(log.localStartOffset).toBe(0)

  topic.isLoaded = () => true
  await clock.drive(applyLocalRetention(log))
  expect(log.localStartOffset).toBe(3)
})

it('serves neither records nor follower start offsets from partially loaded metadata', async () => {
  const { clock, log, topic, remote, read } = await setUp()
  await clock.drive(applyLocalRetention(log))
  expect(remote.startsFrom(0)).toHaveLength(3)

  topic.isLoaded = () => false
  expect(remote.startsFrom(0)).toEqual([])
  await expect(read(0)).rejects.toMatchObject({ errorCode: ErrorCode.REPLICA_NOT_AVAILABLE })
})

it.each([0, 1, 2])('fails a read instead of skipping missing remote segment %i', async (missing) => {
  const { clock, log, segments, read } = await setUp()
  await clock.drive(applyLocalRetention(log))
  segments.update(segments.all[missing]!.id, SegmentState.DELETE_FINISHED, null)

  await expect(read(missing)).rejects.toMatchObject({ errorCode: ErrorCode.KAFKA_STORAGE_ERROR })
  for (const offset of [0, 1, 2].filter((other) => other !== missing)) {
    expect(await read(offset)).toMatchObject({ baseOffset: offset, nextOffset: offset + 1 })
  }
})

it('reports exactly the aborted transactions of a read, wherever their markers are', async () => {
  const { clock, log, fetch } = await setUp((log) => {
    // Producers 1, 2 and 3 write the offsets 3, 4 and 7. Their markers are at 6, 5 and 8, and the last one stays local.
    for (const step of ['write 1', 'write 2', 'roll', 'abort 2', 'abort 1', 'write 3', 'roll', 'abort 3']) {
      const producer = { producerId: Number(step.at(-1)), producerEpoch: 0, leaderEpoch: EPOCH }
      if (step === 'roll') {
        log.roll()
      } else if (step.startsWith('abort')) {
        log.appendEndTxnMarker({ ...producer, committed: false, coordinatorEpoch: 0 })
      } else {
        log.append(batch(['x'], { ...producer, baseSequence: 0, transactional: true }), {
          origin: 'client',
          leaderEpoch: EPOCH,
        })
      }
    }
  })
  await clock.drive(applyLocalRetention(log))
  expect(log.localStartOffset).toBe(8)
  const abortedAt = async (offset: number, readCommitted = true) =>
    (await fetch(offset, readCommitted)).aborted.map(({ producerId }) => producerId)
  expect(await abortedAt(3)).toEqual([1])
  expect(await abortedAt(4)).toEqual([1, 2])
  expect(await abortedAt(7)).toEqual([3])
  expect(await abortedAt(4, false)).toEqual([])
})

it('searches remote segments by timestamp, and tells followers the epoch at their ends', async () => {
  const { clock, log, remote } = await setUp()
  await clock.drive(applyLocalRetention(log))
  expect(await clock.drive(remote.rangeOfTime(0, 0))).toEqual({ from: 0, to: 1 })
  expect(await clock.drive(remote.rangeOfTime(clock.now(), 0))).toBeNull()
  expect(remote.startsFrom(3)).toMatchObject([{ offset: 3, epoch: EPOCH }])
})

it('reports a lost object as corruption, so that clients do not retry forever', async () => {
  const { bucket, clock, log, read } = await setUp()
  await clock.drive(applyLocalRetention(log))
  bucket.objects.clear()
  await expect(read(0)).rejects.toMatchObject({ errorCode: ErrorCode.CORRUPT_MESSAGE })
})

it('reports no gap while the segment metadata is loading or lagging', async () => {
  const { clock, log, topic, remote, segments } = await setUp()
  await clock.drive(applyLocalRetention(log))
  const late = segments.all[1]!
  late.state = SegmentState.COPY_STARTED
  topic.isLoaded = () => false
  expect(remote.isGapCheckDue).toBe(false)
  topic.isLoaded = () => true
  expect(remote.isGapCheckDue).toBe(true)
  topic.catchUp = async () => {
    expect(remote.problem).toBeNull()
    late.state = SegmentState.COPY_FINISHED
  }
  await remote.checkGaps(() => Promise.reject(new Error('nothing needs to be restored')))
  expect(remote.problem).toBeNull()
})

it.each([
  ['base offset', 7],
  ['record', 66],
])('does not serve a remote batch with a changed %s', async (_, position) => {
  const { bucket, clock, log, read } = await setUp()
  await clock.drive(applyLocalRetention(log))
  const firstSegment = [...bucket.objects.keys()].find((key) => key.endsWith('.log'))!
  bucket.objects.get(firstSegment)![position]! ^= 1
  await expect(read(0)).rejects.toMatchObject({ errorCode: ErrorCode.CORRUPT_MESSAGE })
})

it('reports no uploads from partially loaded metadata', async () => {
  const { topic, remote } = await setUp()
  topic.isLoaded = () => false
  expect([remote.endOffset, remote.uploadedEnd(0)]).toEqual([null, 0])
})

it('keeps a local segment whose repaired copy is unreadable too', async () => {
  const { bucket, clock, log, remote } = await setUp()
  bucket.objects.clear()
  await clock.drive(log.deleteOldSegments())
  await expect(clock.drive(remote.verifier.verifyNext(async () => true))).rejects.toThrow()
  expect(log.localStartOffset).toBe(0)
})

it.each([1, 2])('reports missing segment %i as lost only after its restoration has failed', async (missing) => {
  const { clock, log, remote, read, segments } = await setUp()
  await clock.drive(applyLocalRetention(log))
  const segment = segments.all[missing]!
  segment.state = SegmentState.COPY_STARTED
  const restoreNothing = async (): Promise<void> => {
    expect(remote.problem).toContain('trying to restore')
    await expect(read(missing)).rejects.toMatchObject({ errorCode: ErrorCode.KAFKA_STORAGE_ERROR })
  }
  await expect(remote.checkGaps(restoreNothing)).rejects.toThrow(`--before ${missing + 1}`)
  await expect(read(missing)).rejects.toMatchObject({ errorCode: ErrorCode.CORRUPT_MESSAGE })

  // A gap that has not been examined yet may still be filled.
  segments.all[0]!.state = SegmentState.COPY_STARTED
  await expect(read(0)).rejects.toMatchObject({ errorCode: ErrorCode.KAFKA_STORAGE_ERROR })

  for (const each of segments.all) each.state = SegmentState.COPY_FINISHED
  expect(remote.isGapCheckDue).toBe(true)
  await remote.checkGaps(restoreNothing)
  expect([remote.problem, remote.isGapCheckDue]).toEqual([null, false])
})

it('reports a lost object until a recheck finds it restored', async () => {
  const { bucket, clock, log, remote, fetch } = await setUp()
  await clock.drive(applyLocalRetention(log))
  const objects = new Map(bucket.objects)
  bucket.objects.clear()
  expect(remote.isRecheckDue).toBe(false)
  expect((await fetch(1)).records.errorCode).toBe(ErrorCode.CORRUPT_MESSAGE)
  expect(remote.isRecheckDue).toBe(true)
  await expect(clock.drive(remote.recheckLost())).rejects.toThrow()
  expect(remote.problem).toContain('offset 1 cannot be read')

  for (const [key, bytes] of objects) bucket.objects.set(key, bytes)
  await clock.runFor(60_000)
  await clock.drive(remote.recheckLost())
  expect(remote.problem).toBeNull()
})

it('stops reporting a lost object when its records are deleted', async () => {
  const { bucket, clock, log, remote, fetch } = await setUp()
  await clock.drive(applyLocalRetention(log))
  bucket.objects.clear()
  await fetch(1)
  await clock.drive(log.deleteRecordsTo(2))
  expect(remote.problem).toBeNull()
  await clock.drive(remote.recheckLost())
  await clock.runFor(60_000)
  expect(remote.isRecheckDue).toBe(false)
})

it('reports a log that has restarted at offset 0 while its earlier segments are still stored', async () => {
  const { clock, log, remote, segments } = await setUp()
  const segment = segments.all[2]!
  Object.assign(segment, { epochs: [{ epoch: EPOCH - 1, startOffset: 2 }], state: SegmentState.COPY_STARTED })
  expect(remote.problem).toBeNull()
  segment.state = SegmentState.COPY_FINISHED
  expect(remote.problem).toContain('restarted at offset 0')
  await clock.drive(log.deleteRecordsTo(1))
  expect(remote.problem).toBeNull()
})

it('advises against accepting the loss of records that a missing topic config has hidden', async () => {
  const { clock, log, remote } = await setUp()
  vi.spyOn(log, 'isTiered', 'get').mockReturnValue(false)
  expect(remote.problem).toBeNull()
  vi.spyOn(log, 'damage', 'get').mockReturnValue('the first segments are missing')
  expect(remote.problem).toContain('set remote.storage.enable=true')
  await clock.drive(log.deleteRecordsTo(3))
  expect(remote.problem).toBeNull()
})
