import { crc32c, ObjectStoreError } from '@ottla/base'
import { SimBucket, SimClock } from '@ottla/io-sim'
import { BatchBuilder } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { Archive, serializeObject } from './archive.ts'
import type { Chunk, Run } from './format.ts'

const run = (number: number, attempt: string, previous: string | null): Run => ({
  number,
  attempt,
  previous,
  clusterId: 'east',
  atMs: number,
  keys: 1,
  topics: [],
  groups: [],
  acls: [],
  warnings: [],
  problems: [],
})
const FIRST = 'runs/0000000001.json'
const SECOND = 'runs/0000000002.json'

/** An archive with two runs. */
async function setUp() {
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  const store = new SimBucket().connect(clock)
  const archive = new Archive(store, clock)
  await expect(clock.drive(archive.runs())).rejects.toThrow('no backup')
  for (const next of [run(1, 'a', null), run(2, 'b', 'a')]) expect(await clock.drive(archive.commit(next))).toBe(true)
  return { clock, store, archive }
}

it('commits each run number once, and recognizes its own retry', async () => {
  const { clock, archive } = await setUp()
  expect(await clock.drive(archive.commit(run(2, 'c', 'a')))).toBe(false)
  expect(await clock.drive(archive.commit(run(2, 'b', 'a')))).toBe(true)
  expect(await clock.drive(archive.runs())).toMatchObject([{ attempt: 'a' }, { attempt: 'b' }])
})

const second = String(serializeObject(run(2, 'b', 'a')))

it.each([
  ['a changed byte', second.replace('"b"', '"c"'), 'checksum'],
  ['no header', '{}\n', 'checksum'],
  ['a later format', second.replace('"ottlaBackup":', '"ottlaBackup":9'), 'newer version'],
  ['a later format with another header', '{"ottlaBackup":99,"sha256":"00"}\n', 'newer version'],
  ['another number', String(serializeObject(run(3, 'b', 'a'))), 'run 3'],
  ['another predecessor', String(serializeObject(run(2, 'b', 'c'))), 'another backup'],
])('rejects a run with %s', async (_, text, message) => {
  const { clock, archive } = await setUp()
  await clock.drive(archive.put(SECOND, Buffer.from(text)))
  await expect(clock.drive(archive.runs())).rejects.toThrow(message)
})

it('notices that the last run was deleted', async () => {
  const { clock, archive } = await setUp()
  await clock.drive(archive.delete(SECOND))
  await expect(clock.drive(archive.runs())).rejects.toThrow('is missing')
})

it('verifies the size, checksum and framing of a chunk', async () => {
  const { clock, archive } = await setUp()
  const batches = [0, 1].map((baseOffset) => new BatchBuilder({ baseOffset, lastOffsetDelta: 0 }).build())
  const read = async (bytes: Buffer, changes: Partial<Chunk> = {}) => {
    await clock.drive(archive.put('chunk', bytes))
    return await clock.drive(
      archive.chunk({ key: 'chunk', from: 1, size: bytes.length, crc32c: crc32c(bytes), ...changes } as Chunk),
    )
  }
  const bytes = Buffer.concat(batches)
  expect(await read(bytes)).toEqual([batches[1]])
  await expect(read(bytes, { size: 1 })).rejects.toThrow('checksum')
  await expect(read(bytes, { crc32c: 1 })).rejects.toThrow('checksum')
  await expect(read(bytes.subarray(0, -1))).rejects.toThrow('no batch')
  await expect(read(bytes.fill(1, 16, 17))).rejects.toThrow('no batch')
})

it.each([
  ['unavailable', 6],
  ['refused', 1],
] as const)('fails a write that is %s after %i attempts', async (code, attempts) => {
  const { clock, store, archive } = await setUp()
  const put = vi.spyOn(store, 'put').mockRejectedValue(new ObjectStoreError(code, 'failed'))
  await expect(clock.drive(archive.putIfAbsent('key', Buffer.alloc(1)))).rejects.toThrow('failed')
  expect(put).toHaveBeenCalledTimes(attempts)
})

it('holds back writes above the bandwidth limit', async () => {
  const { clock, store } = await setUp()
  const archive = new Archive(store, clock, 1000)
  const put = vi.spyOn(store, 'put')
  const writing = Promise.all(['a', 'b', 'c'].map((key) => archive.put(key, Buffer.alloc(1000))))
  await clock.runFor(1500)
  expect(put).toHaveBeenCalledTimes(2)
  await clock.drive(writing)
})

it('begins with the checkpoint of a prune that overtakes the reader', async () => {
  const { clock, archive } = await setUp()
  await clock.drive(archive.writeCheckpoint({ ...run(2, 'b', 'a'), warnings: ['consolidated'] }))
  await clock.drive(archive.delete(FIRST))
  vi.spyOn(archive, 'firstNumber').mockResolvedValueOnce(1)
  expect(await clock.drive(archive.runs())).toMatchObject([{ number: 2, warnings: ['consolidated'] }])
})

it('does not commit a run whose number is free only because it was pruned', async () => {
  const { clock, archive } = await setUp()
  await clock.drive(archive.writeCheckpoint(run(2, 'b', 'a')))
  await clock.drive(archive.delete(FIRST))
  await expect(clock.drive(archive.commit(run(1, 'late', null)))).rejects.toThrow('already pruned')
})

it.each([run(2, 'c', 'a'), run(3, 'b', 'a')])(
  'rejects the checkpoint of run $number, attempt $attempt',
  async (other) => {
    const { clock, archive } = await setUp()
    await clock.drive(archive.put('checkpoints/0000000002.json', serializeObject(other)))
    await expect(clock.drive(archive.runs())).rejects.toThrow('another backup')
  },
)
