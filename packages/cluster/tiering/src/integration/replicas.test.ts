import { expect, it } from 'vitest'
import { AT, TieredCluster } from './tiered.test-support.ts'

it('removes uploaded segments on followers, too', async () => {
  const t = await TieredCluster.start({ replicas: [1, 2, 3] })
  const written = await t.write(4)
  await t.cluster.until(() => [1, 2, 3].every((id) => t.log(id).sizeInBytes === 0))
  expect(t.keys().length).toBe(4)
  t.cluster.kill(1)
  await t.cluster.until(() => t.cluster.node(2).metadataImage.topics.topic(AT.topic)!.partitions.get(0)!.leader !== 1)
  expect(await t.read()).toEqual(written)
})

it.for([false, true])(
  'a new replica copies only the local part, and knows old epochs and producers (last tiered offset: %s)',
  async (skips) => {
    const t = await TieredCluster.start({ properties: { 'follower.fetch.last.tiered.offset.enable': String(skips) } })
    const early = t.kafka.producer()
    await t.run(early.send(AT.topic, { partition: 0, value: 'early' }))
    const written = ['0:early', ...(await t.write(2))]
    await t.restart(1)
    written.push(...(await t.write(2)))
    await t.allRemote()
    await t.set({ 'local.retention.ms': '600000' })
    written.push(...(await t.write(3)))
    await t.pass(2000)
    const producers = await t.run(t.admin.transactions.producers(AT))
    const epochs = written.map((_, offset) => t.log().epochForOffset(offset))

    t.downloads = 0
    await t.run(t.admin.replicas.reassign({ ...AT, replicas: [2] }))
    await t.cluster.until(() => t.cluster.leaderOf(AT.topic) === 2)
    await t.pass(500)
    expect(t.log(2).localStartOffset).toBe(skips ? 19 : 13)
    // A manifest and two indexes.
    expect(t.downloads).toBe(3)
    expect(written.map((_, offset) => t.log().epochForOffset(offset))).toEqual(epochs)
    expect(await t.run(t.admin.transactions.producers(AT))).toEqual(producers)
    await t.restart(2)
    expect(await t.run(t.admin.transactions.producers(AT))).toEqual(producers)
    expect(await t.read()).toEqual(written)
  },
)

it('a follower that was offline starts after the remote segments once the store recovers', async () => {
  const t = await TieredCluster.start({ replicas: [1, 2] })
  const written = await t.write(1)
  await t.cluster.stop(2)
  written.push(...(await t.write(4)))
  await t.allRemote()
  t.bucket.fault = () => 'fail'
  await t.run(t.cluster.start(2))
  await t.pass(5000)
  expect(t.cluster.isInSync(AT.topic)).toBe(false)
  t.bucket.heal()
  await t.cluster.until(() => t.cluster.isInSync(AT.topic))
  await t.cluster.stop(1)
  expect(await t.read()).toEqual(written)
})

it('after an unclean election, readers get only the history of the new leader', async () => {
  const t = await TieredCluster.start({ replicas: [1, 2], configs: { 'unclean.leader.election.enable': 'true' } })
  const common = await t.write(1)
  await t.cluster.stop(2)
  await t.write(3)
  await t.allRemote()
  await t.cluster.stop(1)
  await t.run(t.cluster.start(2))
  const written = [...common, ...(await t.write(2))]
  expect(written.at(-1)).toBe('8:v17')
  await t.allRemote()
  expect(await t.read()).toEqual(written)

  await t.run(t.cluster.start(1))
  await t.cluster.until(() => t.cluster.isInSync(AT.topic))
  await t.cluster.stop(2)
  written.push(...(await t.write(2)))
  await t.allRemote()
  expect(await t.read()).toEqual(written)
})

it.for([
  { localSegments: 0, laterSegments: 1 },
  { localSegments: 1, laterSegments: 1 },
  { localSegments: 0, laterSegments: 5 },
])(
  'reports and keeps the remote records that an unclean election abandons: %o',
  async ({ localSegments, laterSegments }) => {
    const t = await TieredCluster.start({ replicas: [1, 2], configs: { 'unclean.leader.election.enable': 'true' } })
    await t.write(1)
    await t.cluster.stop(2)
    await t.write(3)
    await t.allRemote()
    const uploaded = t.keys()
    await t.write(localSegments)
    await t.cluster.stop(1)
    await t.run(t.cluster.start(2))
    await t.write(laterSegments)
    await t.allRemote()
    await t.run(t.cluster.start(1))
    await t.pass(70_000)
    const losses = t.cluster.node(1).broker.dataLosses.reported('history-0')
    expect(losses).toMatchObject([{ ranges: [{ from: 3, to: 12 + 3 * localSegments }] }])
    expect(losses[0]!.reason).toContain('offsets 3-11 in the object store')
    expect(t.keys()).toEqual(expect.arrayContaining(uploaded))
  },
)

it('continues in another log directory', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(3)
  await t.allRemote()
  await t.cluster.addLogDir(1, '/second')
  await t.run(t.admin.replicas.moveToDirectory(1, '/second', AT))
  written.push(...(await t.write(3)))
  expect(
    t.cluster
      .disk(1)
      .paths()
      .some((path) => path.startsWith('/second/history-0/')),
  ).toBe(true)
  await t.allRemote()
  expect(await t.read()).toEqual(written)
  await t.restart(1)
  expect(await t.read()).toEqual(written)
  expect(t.keys().length).toBe(6)
})
