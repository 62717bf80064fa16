/**
 * `MIRROR_SEEDS=100..199` runs other seeds.
 *
 * @module-tag heavy
 */
import { LeaderRole } from '@ottla/broker/simulation'
import { PartitionLog } from '@ottla/log'
import { afterEach, expect, it, vi } from 'vitest'
import { runSeed } from './campaign.test-support.ts'

const [first = 1, last = first] = (process.env['MIRROR_SEEDS'] ?? '1..4').split('..').map(Number)

afterEach(() => vi.restoreAllMocks())

it.for(Array.from({ length: last - first + 1 }, (_, at) => first + at))('seed %i breaks no invariant', runSeed)

it('finds a leader that keeps the epochs of the source', async () => {
  const appendMirrored = Reflect.get(LeaderRole.prototype, 'appendMirrored')
  const append = Reflect.get(PartitionLog.prototype, 'append')
  vi.spyOn(LeaderRole.prototype, 'appendMirrored').mockImplementation(function (this: LeaderRole, records) {
    const foreign = Buffer.from(records)
    using _ = vi.spyOn(PartitionLog.prototype, 'append').mockImplementation(function (this: PartitionLog, _, options) {
      return append.call(this, foreign, options)
    })
    return appendMirrored.call(this, records)
  })
  // The bug shows only in runs where the source has had more elections than the mirror.
  const runDefaultSeeds = async (): Promise<void> => {
    for (const seed of [1, 2, 3, 4]) await runSeed(seed)
  }
  await expect(runDefaultSeeds()).rejects.toThrow('no batch has a foreign epoch')
})

it('finds a leader that remembers the producers of the source', async () => {
  vi.spyOn(PartitionLog.prototype, 'forgetProducerBelow').mockImplementation(() => {})
  await expect(runSeed(1)).rejects.toThrow('the new cluster keeps what it has acknowledged: older')
})
