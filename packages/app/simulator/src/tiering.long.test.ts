/** @module-tag heavy */
import { SimBucket } from '@ottla/io-sim'
import { afterEach, expect, it, vi } from 'vitest'
import { runSeed } from './run-seed.ts'

const RUN = { seed: 12, operations: 300, tiered: true }

/** Without its marker, the brokers would not use the store at all. */
const isMarker = (key: string): boolean => key.startsWith('ottla-store-')

afterEach(() => vi.restoreAllMocks())

it('a run with tiered topics uploads, downloads and deletes objects', async () => {
  const connect = vi.spyOn(SimBucket.prototype, 'connect')
  expect((await runSeed(RUN)).violations).toEqual([])
  const { put, get, delete: deleted } = (connect.mock.contexts[0] as SimBucket).calls
  expect(Math.min(put, get, deleted)).toBeGreaterThan(10)
})

it('loses no record if the store confirms objects which it has not stored', async () => {
  const connect = Reflect.get(SimBucket.prototype, 'connect')
  vi.spyOn(SimBucket.prototype, 'connect').mockImplementation(function (this: SimBucket, clock) {
    const store = connect.call(this, clock)
    const put = store.put.bind(store)
    store.put = (key, body) => (isMarker(key) ? put(key, body) : Promise.resolve())
    return store
  })
  expect((await runSeed(RUN)).violations).toEqual([])
})

it('finds a store that loses objects after the brokers have verified them', async () => {
  const connect = Reflect.get(SimBucket.prototype, 'connect')
  vi.spyOn(SimBucket.prototype, 'connect').mockImplementation(function (this: SimBucket, clock) {
    const store = connect.call(this, clock)
    const get = store.get.bind(store)
    store.get = (key, range) => {
      if (!isMarker(key)) clock.schedule(2000, () => void this.objects.delete(key))
      return get(key, range)
    }
    return store
  })
  expect((await runSeed(RUN)).violations).not.toEqual([])
})
