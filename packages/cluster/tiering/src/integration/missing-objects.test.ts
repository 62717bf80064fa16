/** Health reports missing objects before any client reads them. */
import { expect, it } from 'vitest'
import { AT, TieredCluster } from './tiered.test-support.ts'

/** Removes the objects with this ending from the segments at these positions. Returns a function that restores them. */
function remove(t: TieredCluster, positions: number[], suffix = ''): () => void {
  const names = positions.map((position) => t.keys()[position]!.slice(0, -'.log'.length))
  const removed = [...t.bucket.objects].filter(
    ([key]) => key.endsWith(suffix) && names.some((name) => key.startsWith(name)),
  )
  for (const [key] of removed) t.bucket.objects.delete(key)
  return () => {
    for (const [key, bytes] of removed) t.bucket.objects.set(key, bytes)
  }
}

async function withRemoteSegments(count: number, intervalMs = 500): Promise<TieredCluster> {
  const t = await TieredCluster.start({ properties: { 'remote.log.manager.task.interval.ms': String(intervalMs) } })
  await t.write(count)
  await t.pass(5 * intervalMs)
  await t.allRemote()
  return t
}

it.for(['', '.log', '.indexes', '.rsm-manifest'])('names the offsets that lack objects "%s"', async (suffix) => {
  const t = await withRemoteSegments(5)
  const restoreFirst = remove(t, [1], suffix)
  const restoreSecond = remove(t, [t.keys().length - 2], suffix)
  for (let restarts = 0; restarts < 2; restarts++) {
    await t.restart(1)
    await t.pass(5000)
    expect(await t.details()).toMatch(/offsets 3\D+5\D+9\D+11 cannot be read.*--before 12$/)
  }
  restoreFirst()
  await t.pass(2000)
  expect(await t.details()).toMatch(/offsets 9\D+11 cannot be read/)
  restoreSecond()
  await t.pass(2000)
  expect(await t.problems()).toEqual([])
})

it('reports a partly copied segment before the first task interval, until it is trimmed', async () => {
  const t = await withRemoteSegments(3, 30_000)
  const key = t.keys()[1]!
  t.bucket.objects.set(key, t.bucket.objects.get(key)!.subarray(0, 10))
  await t.restart(1)
  await t.pass(5000)
  expect(await t.details()).toContain(key)
  await t.run(t.admin.topics.deleteRecords({ ...AT, offset: 6 }))
  expect(await t.problems()).toEqual([])
})

it('advises no trim for a missing segment that is still on the disk', async () => {
  const t = await TieredCluster.start({ configs: { 'local.retention.ms': '3600000' } })
  await t.write(3)
  await t.pass(5000)
  remove(t, [1])
  await t.restart(1)
  await t.pass(5000)
  expect(await t.details()).toMatch(/offsets 3\D+5 cannot be read/)
  expect(await t.details()).not.toContain('trim')
})

it('lists an intact partition once per leader', async () => {
  const t = await withRemoteSegments(3)
  t.bucket.calls.list = 0
  await t.restart(1)
  await t.pass(5000)
  await t.write(3)
  await t.allRemote()
  expect([t.bucket.calls.list, await t.problems()]).toEqual([1, []])
})

it('does not trust a listing that omits an object', async () => {
  const t = await withRemoteSegments(3)
  const restore = remove(t, [1])
  t.bucket.fault = (operation, key) => {
    if (operation === 'get' && key.startsWith(AT.topic)) restore()
    return undefined
  }
  await t.restart(1)
  for (let step = 0; step < 100; step++) {
    await t.pass(50)
    expect(t.log(1).remote?.problem ?? null).toBeNull()
  }
  expect(t.keys()).toHaveLength(3)
})
