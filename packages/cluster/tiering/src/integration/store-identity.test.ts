/** An empty bucket stands for the mount point of a volume that is not mounted. */
import { REMOTE_STORE_ID_CONFIG } from '@ottla/base/system-topics'
import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { AT, isMarker, TieredCluster } from './tiered.test-support.ts'

const ALL_BROKERS = { type: 'broker', name: '' } as const

/** Returns a function that mounts the volume again, which hides whatever was written meanwhile. */
function unmount({ bucket: { objects } }: TieredCluster): () => void {
  const volume = new Map(objects)
  objects.clear()
  return () => {
    objects.clear()
    for (const [key, bytes] of volume) objects.set(key, bytes)
  }
}

it('reports an idle volume that is unmounted, with one request per broker and interval', async () => {
  const t = await TieredCluster.start()
  const configs = { 'remote.storage.enable': 'true' }
  await t.run(t.admin.topics.create({ name: 'other', assignments: [[1], [1], [1]], configs }))
  await t.pass(3000)
  t.bucket.calls.get = 0
  await t.pass(5000)
  expect(t.bucket.calls.get).toBe(10)
  const mount = unmount(t)
  await t.pass(600)
  expect(await t.details()).toContain('lacks the marker')
  mount()
  await t.pass(600)
  expect(await t.problems()).toEqual([])
})

it('does not take a failed request for a missing marker', async () => {
  const t = await TieredCluster.start()
  await t.pass(3000)
  let failures = 0
  t.bucket.fault = () => (failures++ === 0 ? 'fail' : undefined)
  await t.cluster.until(() => failures > 0)
  await t.pass(10)
  expect(await t.problems()).toEqual([])
})

it('names the mount instead of a trim after a restart without the volume, and lets consumers wait', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(2)
  await t.allRemote()
  const mount = unmount(t)
  await t.restart(1)
  await t.pass(5000)
  expect(await t.details()).not.toContain('trim')
  await expect(t.run(t.log().remote!.read(0, 1024))).rejects.toMatchObject({
    errorCode: ErrorCode.KAFKA_STORAGE_ERROR,
    message: expect.stringContaining('Mount the volume') as string,
  })
  expect(await t.details()).toMatch(/lacks the marker.*Mount the volume/)
  mount()
  await t.pass(2500)
  expect([await t.problems(), await t.read()]).toEqual([[], written])
})

it.for(['before', 'during'])('keeps the first segment if the volume is unmounted %s its upload', async (when) => {
  const t = await TieredCluster.start()
  await t.pass(3000)
  let mount = when === 'before' ? unmount(t) : null
  t.bucket.fault = (operation) => {
    if (operation === 'put') mount ??= unmount(t)
    return undefined
  }
  const written = await t.write(1)
  await t.pass(20_000)
  expect(t.log().localStartOffset).toBe(0)
  expect(await t.details()).toContain('Mount the volume')
  mount!()
  await t.allRemote()
  expect([await t.read(), await t.problems()]).toEqual([written, []])
})

it('uses another location once it has the marker that the alarm names', async () => {
  const t = await TieredCluster.start()
  await t.pass(3000)
  unmount(t)
  const written = await t.write(1)
  await t.pass(3000)
  t.bucket.objects.set(/the marker (\S+)\./.exec(await t.details())![1]!, Buffer.alloc(0))
  await t.allRemote()
  expect([await t.read(), await t.problems()]).toEqual([written, []])
})

it('does not take objects for deleted while the volume is unmounted', async () => {
  const t = await TieredCluster.start()
  await t.write(2)
  await t.allRemote()
  const mount = unmount(t)
  await t.run(t.admin.topics.deleteRecords({ ...AT, offset: 6 }))
  await t.pass(5000)
  mount()
  await t.pass(5000)
  expect(t.keys()).toEqual([])
})

it('marks the store of an earlier release, but not its empty mount point', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(2)
  await t.allRemote()
  for (const key of t.bucket.objects.keys()) if (isMarker(key)) t.bucket.objects.delete(key)
  const mount = unmount(t)
  await t.run(t.admin.configs.change(ALL_BROKERS, { reset: [REMOTE_STORE_ID_CONFIG] }))
  written.push(...(await t.write(1)))
  await t.pass(5000)
  expect(t.bucket.objects.size).toBe(0)
  mount()
  await t.allRemote()
  const [defaults] = await t.run(t.admin.configs.describe(ALL_BROKERS))
  const id = defaults!.entries.find(({ name }) => name === REMOTE_STORE_ID_CONFIG)?.value
  expect(t.bucket.objects.has(`ottla-store-${id}`)).toBe(true)
  expect([await t.read(), await t.problems()]).toEqual([written, []])
})

it.for(['returns', 'is given up'])('waits without logs, metadata and volume, until the volume %s', async (outcome) => {
  const replicas = [1, 2, 3]
  const t = await TieredCluster.start({ replicas })
  const uploaded = await t.write(2)
  await t.allRemote()
  for (const id of replicas) t.cluster.kill(id)
  for (const id of replicas) await t.cluster.replaceDisk(id)
  const mount = unmount(t)
  await t.run(Promise.all(replicas.map((id) => t.cluster.start(id))))
  const writing = t.producer.send(AT.topic, { value: 'later' })
  await t.pass(30_000)
  expect(t.log().endOffset).toBe(0)
  expect(await t.details()).toContain('Mount or restore')
  if (outcome === 'returns') {
    mount()
  } else {
    const leader = t.cluster.leaderOf(AT.topic)
    const dir = (await t.run(t.admin.cluster.logDirectories())).find(({ brokerId }) => brokerId === leader)!
    const [loss] = dir.replicas.find(({ topic }) => topic === AT.topic)!.dataLosses!
    await t.run(t.admin.cluster.acceptDataLoss(leader, loss!.id))
  }
  await t.run(writing)
  expect(await t.read()).toEqual(outcome === 'returns' ? [...uploaded, '6:later'] : ['0:later'])
})

it.for(['upload', 'read'])('the alarm of a failed %s ends within seconds of the return of the store', async (what) => {
  const t = await TieredCluster.start({ properties: { 'remote.log.manager.task.interval.ms': '30000' } })
  await t.write(1)
  await t.pass(150_000)
  const mount = unmount(t)
  if (what === 'upload') await t.write(1)
  else await expect(t.run(t.log().remote!.read(0, 1024))).rejects.toThrow('lacks the marker')
  await t.cluster.until(() => t.log().remote!.problem !== null)
  await t.pass(5000)
  expect(await t.problems()).toHaveLength(1)
  mount()
  await t.pass(2500)
  expect(await t.problems()).toEqual([])
})
