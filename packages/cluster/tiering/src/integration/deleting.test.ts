import { expect, it } from 'vitest'
import { AT, isMarker, TieredCluster } from './tiered.test-support.ts'

it('applies retention.ms to remote segments', async () => {
  const t = await TieredCluster.start({ configs: { 'retention.ms': '30000' } })
  await t.write(2)
  await t.pass(20_000)
  const kept = await t.write(2)
  await t.pass(12_000)
  expect(await t.read()).toEqual(kept)
  expect(t.keys('')).toHaveLength(6)
})

it('counts each record once for retention.bytes: not failed uploads, and not after an election', async () => {
  const t = await TieredCluster.start({ replicas: [1, 2, 3], configs: { 'local.retention.ms': '600000' } })
  let puts = 0
  t.bucket.fault = (operation) => (operation === 'put' && puts++ % 4 === 2 ? 'lose-response' : undefined)
  const written = await t.write(6, 1000)
  const { sizeInBytes } = t.log()
  await t.set({ 'retention.bytes': String(sizeInBytes) })
  await t.restart(1)
  await t.pass(20_000)
  expect(await t.read()).toEqual(written)
  await t.set({ 'retention.bytes': String(Math.floor(sizeInBytes / 2) - 100) })
  await t.pass(5000)
  expect(await t.read()).toEqual(written.slice(9))
})

it('frees the disk by the total retention while the store is down', async () => {
  const t = await TieredCluster.start({ replicas: [1, 2], configs: { 'retention.ms': '8000' } })
  t.bucket.fault = () => 'hang'
  await t.write(3)
  await t.pass(15_000)
  expect([t.log(1).sizeInBytes, t.log(2).sizeInBytes]).toEqual([0, 0])
  t.bucket.heal()
  await t.cluster.until(() => t.metric('RemoteLogMetadataCount') === 0)
  expect(t.keys('')).toEqual([])
})

it('deletes records inside a remote segment, and remembers that after a kill', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(3)
  await t.allRemote()
  await t.run(t.admin.topics.deleteRecords({ ...AT, offset: 4 }))
  await t.restart(1)
  expect(await t.read()).toEqual(written.slice(4))
  expect(await t.offset(1)).toBe(4)
  await t.cluster.until(() => t.keys().length === 2)
})

it.for([false, true])(
  'deletes the objects of a deleted topic, and not those of its successor (kill: %s)',
  async (kill) => {
    const t = await TieredCluster.start()
    await t.write(3)
    await t.allRemote()
    const old = t.keys()
    t.bucket.fault = (operation) => (operation === 'delete' ? 'fail' : undefined)
    await t.run(t.admin.topics.delete(AT.topic))
    await t.pass(2000)
    if (kill) t.cluster.kill(1)
    await t.create([2])
    const written = await t.write(2)
    t.bucket.heal()
    await t.pass(kill ? 80_000 : 8000)
    expect(t.keys().filter((key) => old.includes(key))).toEqual([])
    expect(t.keys('')).toHaveLength(6)
    expect(await t.read()).toEqual(written)
  },
)

it.for([false, true])('can be switched off, and on again (broker stopped meanwhile: %s)', async (isStopped) => {
  const t = await TieredCluster.start()
  const remote = await t.write(2)
  await t.allRemote()
  await expect(t.set({ 'remote.storage.enable': 'false' })).rejects.toThrow('remote.log.delete.on.disable=true')
  await expect(t.set({ 'remote.log.copy.disable': 'true' })).rejects.toThrow('local.retention.ms')
  await t.set({ 'remote.log.copy.disable': 'true', 'local.retention.ms': '-2' })
  const local = await t.write(4)
  expect(t.keys().length).toBe(2)
  expect(await t.read()).toEqual([...remote, ...local])

  if (isStopped) await t.cluster.stop(1)
  await t.set({ 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' })
  if (isStopped) await t.run(t.cluster.start(1))
  await t.cluster.until(() => t.keys('').length === 0)
  expect(await t.read()).toEqual(local)

  await t.set({ 'remote.storage.enable': 'true', 'remote.log.copy.disable': 'false', 'local.retention.ms': '1' })
  await t.allRemote()
  expect(await t.read()).toEqual(local)
})

it.for([
  [{ 'cleanup.policy': 'compact,delete' }, 'cleanup.policy=delete'],
  [{ 'retention.ms': '1000' }, 'not be more than retention.ms'],
  [{ 'local.retention.ms': '-1' }, 'not be more than retention.ms'],
  [{ 'remote.copy.lag.ms': '3000' }, 'not exceed the local retention'],
] as const)('refuses %o', async ([configs, message]) => {
  const t = await TieredCluster.start()
  await expect(t.set(configs)).rejects.toThrow(message)
})

it('delays uploads by remote.copy.lag.ms', async () => {
  const t = await TieredCluster.start({ configs: { 'local.retention.ms': '60000', 'remote.copy.lag.ms': '20000' } })
  await t.write(3)
  await t.pass(12_000)
  expect(t.keys()).toEqual([])
  await t.pass(12_000)
  expect(t.keys().length).toBe(2)
})

it.for([0, 1, 2, 3, 4, 5])(
  'loses no record and leaks no object after a kill at call %i of an upload and a deletion',
  async (step) => {
    const t = await TieredCluster.start({ replicas: step % 2 === 0 ? [1] : [1, 2] })
    let calls = 0
    t.bucket.fault = (_, key) => (!isMarker(key) && calls++ === step ? 'late' : undefined)
    const written = await t.write(1)
    if (step >= 3) {
      await t.allRemote()
      await t.run(t.admin.topics.deleteRecords({ ...AT, offset: 3 }))
    }
    await t.cluster.until(() => calls > step)
    await t.restart(1)
    await t.allRemote()
    await t.pass(15_000)
    expect(await t.read()).toEqual(step >= 3 ? [] : written)
    expect(t.keys('')).toHaveLength(step >= 3 ? 0 : 3)
  },
)

it('does not tell waiting readers that the remote records are gone while their topic is being deleted', async () => {
  const t = await TieredCluster.start()
  await t.write(2)
  await t.allRemote()
  const log = t.log()
  await t.run(t.admin.topics.delete(AT.topic))
  await t.pass(1000)
  expect(log.logStartOffset).toBe(0)
})
