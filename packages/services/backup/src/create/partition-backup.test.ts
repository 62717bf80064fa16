import type { Kafka } from '@ottla/client'
import { SimBucket } from '@ottla/io-sim'
import { setLeaderEpoch } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { Archive } from '../archive.ts'
import { startSource } from '../source.test-support.ts'
import { LogTruncatedError } from '../source.ts'
import { PartitionBackup } from './partition-backup.ts'

const AT = { topic: 'orders', partition: 0 }

/** The log has four batches of one record, and `previous` has copied the first two. */
async function setUp() {
  const kafka = await startSource([AT.topic])
  const { clock } = kafka.engine.world
  const producer = kafka.producer({ idempotent: false })
  for (const value of 'abcd') await producer.send(AT.topic, { value })
  const warn = vi.fn()
  const archive = new Archive(new SimBucket().connect(clock), clock)
  const begin = (start = 0, chunkBytes = 1000, isCompacted = false) =>
    new PartitionBackup(
      { kafka, clock: kafka.engine.world.clock, archive, prefix: '', chunkBytes, warn },
      AT,
      start,
      isCompacted,
    )
  const first = begin()
  await first.copyTo(2, () => {})
  const deleteBelow = (offset: number) => kafka.admin().topics.deleteRecords({ ...AT, offset })
  return { kafka, begin, warn, deleteBelow, previous: first.saved(0, 2) }
}

it('continues the previous run only if the log still matches it', async () => {
  const { begin, warn, previous } = await setUp()
  expect(previous.chunks).toMatchObject([{ from: 0, to: 2, hasHoles: false }])
  const otherChecksum = Buffer.from(previous.lastBatch!, 'base64').fill(7, 17, 21).toString('base64')
  for (const [saved, sourceEnd, base] of [
    [previous, 4, 'continued'],
    [previous, 2, 'continued'],
    [{ ...previous, lastBatch: null }, 4, 'continued'],
    [{ ...previous, end: 5 }, 4, 'new'],
    [{ ...previous, lastBatch: otherChecksum }, 4, 'new'],
  ] as const) {
    const copy = begin()
    await copy.continueAfter(saved, sourceEnd)
    expect(copy.saved(0, 0)).toMatchObject({ base, start: 0, end: base === 'continued' ? 2 : 0 })
  }
  expect(warn).toHaveBeenCalledTimes(2)
})

it.each([
  [true, 'recopied'],
  [false, 'continued'],
])('after a run that may have missed tombstones, a partition with compaction %s is %s', async (isCompacted, base) => {
  const { begin, previous } = await setUp()
  const copy = begin(0, 1000, isCompacted)
  await copy.continueAfter({ ...previous, mayLackTombstones: true }, 4)
  expect(copy.saved(0, 0).base).toBe(base)
})

it.each([
  ['before', 3],
  ['during', 0],
])('warns about records that were deleted %s the run', async (_, start) => {
  const { begin, warn, deleteBelow, previous } = await setUp()
  await deleteBelow(3)
  const copy = begin(start)
  await copy.continueAfter(previous, 4)
  expect(copy.start).toBe(start)
  await copy.copyTo(4, () => {})
  expect(copy.saved(start, 4)).toMatchObject({ base: 'continued', start: 3, chunks: [{ from: 3, to: 4 }] })
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('2 to 2'))
})

it('limits the size of chunks, and fails if the log is truncated during the run', async () => {
  const { begin } = await setUp()
  const copy = begin(0, 1)
  await copy.copyTo(4, () => {})
  expect(copy.saved(0, 4).chunks).toHaveLength(4)
  await expect(begin(5).copyTo(6, () => {})).rejects.toThrow('lost records')
})

it('records the transaction markers of a chunk, from which a restore decides open transactions', async () => {
  const { kafka, begin } = await setUp()
  const transaction = await kafka.producer({ transactionalId: 't' }).beginTransaction()
  await transaction.send(AT.topic, { value: 'e' })
  await transaction.commit()
  await expect.poll(() => kafka.admin().offsets.list(AT, 'end'), { timeout: 60_000 }).toMatchObject([{ offset: 6 }])
  const copy = begin()
  await copy.copyTo(6, () => {})
  expect(copy.saved(0, 6).chunks).toMatchObject([{ open: [], markers: [{ isCommit: true }] }])
})

/** The source gives this response to every check of its leader epochs. */
function reportTruncation(kafka: Kafka, isTruncated: boolean): void {
  const admin = kafka.admin()
  vi.spyOn(kafka, 'admin').mockReturnValue(admin)
  vi.spyOn(admin.offsets, 'findTruncation').mockResolvedValue(isTruncated ? 1 : null)
}

it('copies a log again if its leader epochs reveal a truncation since the previous run', async () => {
  const { kafka, begin, previous } = await setUp()
  reportTruncation(kafka, true)
  const copy = begin()
  await copy.continueAfter(previous, 4)
  expect(copy.saved(0, 0)).toMatchObject({ base: 'new', end: 0 })
})

it.each([true, false])('checks for a truncation when the leader changes during the run: %s', async (isTruncated) => {
  const { kafka, begin, previous } = await setUp()
  const lastBatch = Buffer.from(previous.lastBatch!, 'base64')
  setLeaderEpoch(lastBatch, 0, 7)
  reportTruncation(kafka, false)
  const copy = begin()
  await copy.continueAfter({ ...previous, lastBatch: lastBatch.toString('base64') }, 4)
  reportTruncation(kafka, isTruncated)
  const copying = copy.copyTo(4, () => {})
  await (isTruncated ? expect(copying).rejects.toThrow(LogTruncatedError) : copying)
  expect(copy.end).toBe(isTruncated ? 2 : 4)
})
