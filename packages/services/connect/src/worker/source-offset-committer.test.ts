import { SimClock } from '@ottla/io-sim'
import { expect, it, vi } from 'vitest'
import { SourceOffsetCommitter } from './source-offset-committer.ts'

/** The record of offset 1 is in flight, and that of offset 2 is already acknowledged. */
function setUp() {
  const clock = new SimClock()
  const [write, onStored, onAdmitted] = [vi.fn(async () => {}), vi.fn(), vi.fn()]
  const committer = new SourceOffsetCommitter(clock, 100, write)
  const first = Promise.withResolvers<void>()
  const add = (stored: Promise<void>, line: number) =>
    committer.add(stored, [{ partition: {}, offset: { line } }], 1, 1, onStored)
  void add(first.promise, 1)
  void add(Promise.resolve(), 2).then(onAdmitted)
  return { clock, committer, first, write, onStored, onAdmitted }
}

it('holds back an offset, and the source, until all earlier records are acknowledged', async () => {
  const { clock, committer, first, write, onStored, onAdmitted } = setUp()
  await clock.runFor(500)
  for (const callback of [write, onStored, onAdmitted]) expect(callback).not.toHaveBeenCalled()
  first.resolve()
  await committer.close()
  expect(write).toHaveBeenCalledExactlyOnceWith([{ partition: {}, offset: { line: 2 } }])
})

it('never commits past a record that has failed', async () => {
  const { committer, first, write, onStored } = setUp()
  first.reject(new Error('record lost'))
  await committer.close()
  for (const callback of [write, onStored]) expect(callback).not.toHaveBeenCalled()
  expect(() => committer.throwError()).toThrow('record lost')
})

it('fails, without confirming the offset to the source, if it cannot store it', async () => {
  const { clock, committer, first, write } = setUp()
  const confirm = vi.fn()
  committer.listeners.push(confirm)
  write.mockRejectedValueOnce(new Error('offset lost'))
  first.resolve()
  await clock.runFor(500)
  await expect(committer.close()).rejects.toThrow('offset lost')
  expect(confirm).not.toHaveBeenCalled()
})
