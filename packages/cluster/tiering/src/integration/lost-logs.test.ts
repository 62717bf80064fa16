/** A partition whose replicas have all lost their logs continues after its remote segments. */
import { takeSnapshot } from '@ottla/server/test-support'
import { expect, it } from 'vitest'
import { AT, TieredCluster } from './tiered.test-support.ts'

type Harm = (t: TieredCluster, id: number) => Promise<unknown>

const removeLog: Harm = (t, id) => t.run(t.cluster.disk(id).removeDir('/kafka/history-0'))
const replaceDisk: Harm = (t, id) => t.cluster.replaceDisk(id)
const removeLogAndCheckpoint: Harm = async (t, id) => {
  await removeLog(t, id)
  t.cluster.disk(id).deleteAtRest('/kafka/recovery-point-offset-checkpoint')
}

/** Offsets 0 to 5 are uploaded, and offset 6 is lost. */
async function loseLogs(replicas: number[], harm: Harm, whileStopped?: (t: TieredCluster) => void) {
  const t = await TieredCluster.start({ replicas })
  const uploaded = await t.write(2)
  await t.allRemote()
  await t.pass(6000)
  await t.set({ 'segment.ms': '600000' })
  await t.run(t.producer.send(AT.topic, { value: 'local' }))
  for (const id of replicas) t.cluster.kill(id)
  for (const id of replicas) await harm(t, id)
  whileStopped?.(t)
  await t.run(Promise.all(replicas.map((id) => t.cluster.start(id))))
  return { t, uploaded }
}

async function losses(t: TieredCluster) {
  const dirs = await t.run(t.admin.cluster.logDirectories())
  return dirs.flatMap(({ brokerId, replicas }) =>
    replicas.flatMap(({ topic, dataLosses = [] }) => dataLosses.map((loss) => ({ ...loss, topic, brokerId }))),
  )
}

it.for([
  { replicas: [1], harm: removeLogAndCheckpoint, what: 'the log and its checkpoint' },
  { replicas: [1], harm: replaceDisk, what: 'the disk' },
  { replicas: [1, 2, 3], harm: removeLog, what: 'the logs' },
  { replicas: [1, 2, 3], harm: replaceDisk, what: 'the disks, with the metadata of the segments' },
])('replicas $replicas serve the uploaded records after losing $what', async ({ replicas, harm }) => {
  const { t, uploaded } = await loseLogs(replicas, harm)
  const later = await t.write(1)
  await t.pass(40_000)
  const reported = await losses(t)
  const starts = reported.flatMap(({ topic, ranges }) => (topic === AT.topic ? ranges.map(({ from }) => from) : []))
  expect(new Set(starts)).toEqual(new Set([6]))
  for (const { brokerId, id } of reported) await t.run(t.admin.cluster.acceptDataLoss(brokerId, id))
  expect([await t.read(), await t.problems(), t.cluster.isInSync(AT.topic)]).toEqual([
    [...uploaded, ...later],
    [],
    true,
  ])
})

it.for(['return', 'are given up'])('waits while the store is empty, until its objects %s', async (outcome) => {
  let objects = new Map<string, never>()
  const { t, uploaded } = await loseLogs([1], replaceDisk, ({ bucket }) => {
    objects = new Map(bucket.objects as Map<string, never>)
    bucket.objects.clear()
  })
  const writing = t.producer.send(AT.topic, { value: 'later' })
  await t.pass(20_000)
  const { id } = (await losses(t)).find(({ topic }) => topic === AT.topic)!
  if (outcome === 'return') for (const [key, object] of objects) t.bucket.objects.set(key, object)
  else await t.run(t.admin.cluster.acceptDataLoss(1, id))
  await t.run(writing)
  expect(await t.read()).toEqual(outcome === 'return' ? [...uploaded, '6:later'] : ['0:later'])
})

it('uploads nothing to a store that has lost the earlier segments, such as an empty mount point', async () => {
  const t = await TieredCluster.start()
  await t.write(2)
  await t.allRemote()
  t.bucket.objects.clear()
  await t.write(2)
  await t.pass(10_000)
  expect([t.bucket.objects.size, t.log().localStartOffset]).toEqual([0, 6])
})

it('stays unavailable while the object store is down, and says why', async () => {
  const { t, uploaded } = await loseLogs([1], replaceDisk, ({ bucket }) => (bucket.fault = () => 'fail'))
  await t.pass(20_000)
  expect(await t.problems()).toContainEqual(
    expect.objectContaining({ details: expect.stringContaining('until the object store') as string }),
  )
  const { id } = (await losses(t)).find(({ topic }) => topic === AT.topic)!
  await expect(t.run(t.admin.cluster.acceptDataLoss(1, id))).rejects.toThrow('still looking')
  t.bucket.heal()
  expect(await t.read()).toEqual(uploaded)
})

it('the only replica gets back the uploaded records that a restored snapshot lacks', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(1)
  await t.cluster.stop(1)
  const restore = takeSnapshot(t.cluster, 1, '/kafka')
  await t.run(t.cluster.start(1))
  written.push(...(await t.write(2)))
  await t.allRemote()
  await t.cluster.stop(1)
  await restore()
  await t.run(t.cluster.start(1))
  written.push(...(await t.write(1)))
  expect(await t.read()).toEqual(written)
})

it('ignores the objects of a history that a restore of the whole cluster has abandoned', async () => {
  const t = await TieredCluster.start()
  const ids = [1, 2, 3, 9]
  const restart = async (some: number[], whileStopped?: () => Promise<unknown>): Promise<void> => {
    for (const id of some) t.cluster.kill(id)
    await whileStopped?.()
    await t.run(Promise.all(some.map((id) => t.cluster.start(id))))
  }
  // A client that has seen later leader epochs would wait for them.
  const write = async (value: string): Promise<string> => {
    const { offset } = await t.run(t.cluster.client().producer().send(AT.topic, { value }))
    await t.allRemote()
    return `${offset}:${value}`
  }
  const written = [await write('old')]
  const restores = ids.map((id) => takeSnapshot(t.cluster, id, '/kafka'))
  for (let round = 0; round < 3; round++) await restart([1])
  await write('abandoned')
  await restart(ids, async () => {
    for (const restore of restores) await restore()
  })
  written.push(await write('new'))
  await restart([1], () => t.cluster.replaceDisk(1))
  expect(await t.read()).toEqual(written)
})

it('a new leader reports its missing oldest objects before anyone reads them, with a remedy that works', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(2)
  await t.allRemote()
  const oldest = t.keys('')
  written.push(...(await t.write(1)))
  await t.allRemote()
  await t.cluster.stop(1)
  for (const key of oldest) t.bucket.objects.delete(key)
  await t.run(t.cluster.start(1))
  await t.pass(10_000)
  expect(await t.problems()).toMatchObject([
    { details: expect.stringMatching(/trim history -p 0 --before 6$/) as string },
  ])
  await t.run(t.admin.topics.deleteRecords({ ...AT, offset: 6 }))
  expect([await t.read(), await t.problems()]).toEqual([written.slice(6), []])
})
