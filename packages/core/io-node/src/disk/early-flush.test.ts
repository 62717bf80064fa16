import { expect, it } from 'vitest'
import { EARLY_FLUSH_BYTES, EarlyFlush } from './early-flush.ts'

/** A file whose flushes end when the test says so. */
function file(): { early: EarlyFlush; flushes: { resolve(): void; reject(error: Error): void }[] } {
  const flushes: ReturnType<typeof file>['flushes'] = []
  return { early: new EarlyFlush(() => new Promise((resolve, reject) => flushes.push({ resolve, reject }))), flushes }
}

it('counts the bytes since the last flush', async () => {
  const { early, flushes } = file()
  early.recordWrite(EARLY_FLUSH_BYTES - 1)
  const flushed = early.flush()
  flushes[0]!.resolve()
  await flushed
  early.recordWrite(EARLY_FLUSH_BYTES - 1)
  expect(flushes).toHaveLength(1)
  early.recordWrite(1)
  flushes[1]!.resolve()
  await early.settle()
})

it('flushes one file at a time', async () => {
  const [first, second] = [file(), file()]
  first.early.recordWrite(EARLY_FLUSH_BYTES)
  second.early.recordWrite(EARLY_FLUSH_BYTES)
  expect(second.flushes).toHaveLength(0)
  first.flushes[0]!.resolve()
  await first.early.settle()
  second.early.recordWrite(1)
  second.flushes[0]!.resolve()
  await second.early.settle()
})

it.each(['before', 'after'])('fails a flush if an early flush fails %s it has succeeded', async (when) => {
  const { early, flushes } = file()
  early.recordWrite(EARLY_FLUSH_BYTES)
  const flushed = expect(early.flush()).rejects.toThrow('EIO')
  const steps = [() => flushes[0]!.reject(new Error('EIO')), () => flushes[1]!.resolve()]
  for (const step of when === 'before' ? steps : steps.toReversed()) {
    step()
    await new Promise((resolve) => setImmediate(resolve))
  }
  await flushed
})
