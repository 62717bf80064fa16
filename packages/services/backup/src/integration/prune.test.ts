import { createBackup, listBackup, pruneBackup, verifyBackup } from '@ottla/backup'
import { expect, it, vi } from 'vitest'
import { Site } from './backup.test-support.ts'

/** Three runs. Only the first has the topic `old`, and the last no longer needs the first record of `orders`. */
async function setUp() {
  const site = await Site.start()
  const { clock } = site.source.cluster
  const { topics } = site.kafka.admin()
  await site.write('old', ['x'])
  const times: number[] = []
  for (const value of 'abc') {
    await site.write('orders', [value])
    if (value === 'b') await site.run(topics.delete('old'))
    if (value === 'c') await site.run(topics.deleteRecords({ topic: 'orders', partition: 0, offset: 1 }))
    times.push((await site.backUp()).atMs)
  }
  const prune = (options: Parameters<typeof pruneBackup>[2]) => site.run(pruneBackup(site.store, clock, options))
  const expectIntact = async () => expect((await site.run(verifyBackup(site.store, clock))).problems).toEqual([])
  return { site, clock, times, prune, expectIntact }
}

it('retains the run before the period, and changes nothing in a dry run', async () => {
  const { site, clock, times, prune } = await setUp()
  const keys = site.keys('')
  await expect(prune({})).rejects.toThrow('--keep-last')
  await expect(prune({ keepLast: 0 })).rejects.toThrow('positive')
  expect(await prune({ keepLast: 3, keepWithinMs: 1 })).toMatchObject({ objects: 0 })
  const plan = await prune({ keepWithinMs: 1, confirm: async () => false })
  expect(plan).toMatchObject({ runs: 1, objects: 2, earliestMs: times[1], expiredTopics: ['old'] })
  expect(site.keys('')).toEqual(keys)
  expect(await prune({ keepWithinMs: 1 })).toEqual(plan)
  expect(await site.run(listBackup(site.store, clock))).toMatchObject([{ run: 2 }, { run: 3 }])
  expect(await site.read(await site.restored({ atMs: times[1] }), 'orders')).toEqual(['0:a', '1:b'])
  await expect(site.restored({ atMs: times[1]! - 1 })).rejects.toThrow('have been pruned')
})

it('deletes nothing if a retained run is damaged', async () => {
  const { site, prune } = await setUp()
  site.bucket.objects.delete(site.keys('records/').at(-1)!)
  const keys = site.keys('')
  await expect(prune({ keepLast: 1 })).rejects.toThrow('nothing was pruned')
  expect(site.keys('')).toEqual(keys)
})

it('can be interrupted after any store call, and repeated', async () => {
  const { site, prune, expectIntact } = await setUp()
  await prune({ keepLast: 2 })
  const original = new Map(site.bucket.objects)
  for (let steps = 0, isComplete = false; !isComplete; steps++) {
    site.bucket.objects.clear()
    for (const [key, bytes] of original) site.bucket.objects.set(key, bytes)
    let calls = 0
    site.bucket.fault = () => (++calls <= steps ? undefined : calls === steps + 1 ? 'lose-response' : 'fail')
    isComplete = await prune({ keepLast: 1 }).then(
      () => true,
      () => false,
    )
    site.bucket.heal()
    await expectIntact()
    await prune({ keepLast: 1 })
    expect(['checkpoints/', 'runs/', 'records/'].map((prefix) => site.keys(prefix).length)).toEqual([1, 1, 2])
  }
  expect(await site.read(await site.restored(), 'orders')).toEqual(['1:b', '2:c'])
})

it.for([0, 1, 2])('is safe while a run is about to commit and %i others overtake it', async (overtaking) => {
  const { site, clock, prune, expectIntact } = await setUp()
  await site.write('orders', ['d'])
  const store = site.bucket.connect(clock)
  const put = store.put.bind(store)
  vi.spyOn(store, 'put').mockImplementation(async (key, ...rest) => {
    if (key.startsWith('runs/')) {
      for (let count = 0; count < overtaking; count++) {
        await createBackup(site.kafka, site.store, site.kafka.engine.world)
      }
      await pruneBackup(site.store, clock, { keepLast: 1 })
    }
    await put(key, ...rest)
  })
  expect(
    await site.run(createBackup(site.kafka, store, site.kafka.engine.world)).then(
      () => true,
      () => false,
    ),
  ).toBe(overtaking === 0)
  await expectIntact()
  await prune({ keepLast: 1 })
  expect(site.keys('records/')).toHaveLength(3)
  expect(await site.read(await site.restored(), 'orders')).toEqual(['1:b', '2:c', '3:d'])
})

it.for(['runs/', 'records/'])('does not make a verification fail that is reading %s', async (prefix) => {
  const { site, clock } = await setUp()
  const store = site.bucket.connect(clock)
  const get = store.get.bind(store)
  let pruning: Promise<unknown> | undefined
  vi.spyOn(store, 'get').mockImplementation(async (key) => {
    if (key.startsWith(prefix)) await (pruning ??= pruneBackup(site.store, clock, { keepLast: 1 }))
    return await get(key)
  })
  expect(await site.run(verifyBackup(store, clock))).toMatchObject({ runs: [{ run: 3 }], problems: [] })
})

it('deletes nothing if a retained object has a flipped bit, unless verification is turned off', async () => {
  const { site, prune } = await setUp()
  site.bucket.objects.get(site.keys('records/').at(-1)!)![30]! ^= 1
  const keys = site.keys('')
  await expect(prune({ keepLast: 1 })).rejects.toThrow('nothing was pruned')
  expect(site.keys('')).toEqual(keys)
  expect(await prune({ keepLast: 1, verify: false })).toMatchObject({ runs: 2 })
})
